"""Labels for pixels that the next frame hides, from the frame before (SMURF, Stone et al., CVPR 2021)."""

import numpy as np
import torch
from torch import Tensor

from mdflow.labels.drives import frame_before
from mdflow.networks.network import FlowNetwork
from mdflow.ops.geometry import coordinate_grid
from mdflow.ops.occlusion import visible_inside
from mdflow.training.pseudo_labels.imitation import pseudo_labels

ENOUGH = frame_before.ENOUGH  # of a frame's pixels must be visible in both other frames, or nothing is said
RIDGE = 1e-6  # against frames that move as a whole: their motion tells nothing that the constant does not


def hidden_labels(
    network: FlowNetwork, image0: Tensor, image1: Tensor, flow12: Tensor, visible12: Tensor, known0: Tensor
) -> tuple[Tensor, Tensor]:
    """(flow (B,2,H,W), weight (B,1,H,W)): labels of image1's pixels that image2 hides and image0 shows.

    A frozen network's flow to the frame before foretells that to the frame after, by geometry in images of a rigid
    scene, and by `foretell` in the others. flow12, visible12 (B,1,H,W): its flow to the frame after, and where that is
    visible; known0 (B,) bool: whether image0 is a frame.
    """
    flow10, flow01 = pseudo_labels(network, image1, image0)
    visible10 = visible_inside(flow10, flow01) * known0.view(-1, 1, 1, 1)
    maps = flow10, visible10, flow12, visible12
    arrays = (one.detach().float().permute(0, 2, 3, 1).contiguous().cpu().numpy() for one in maps)
    found = [
        frame_before.hidden_flow(back, shown[..., 0] > 0, forth, seen[..., 0] > 0)
        for back, shown, forth, seen in zip(*arrays, strict=True)
    ]
    flows, taken = (
        torch.from_numpy(np.stack(one)).to(flow12.device, torch.float32) for one in zip(*found, strict=True)
    )
    both, is_rigid = visible10 * visible12, taken.amax((1, 2)).view(-1, 1, 1, 1) > 0
    flows = torch.where(is_rigid, flows.permute(0, 3, 1, 2), foretell(flow10, flow12, both))
    return flows, (1 - visible12) * visible10 * (both.mean((1, 2, 3), keepdim=True) >= ENOUGH)


@torch.no_grad()
def foretell(flow10: Tensor, flow12: Tensor, weight: Tensor) -> Tensor:
    """The linear map of (flow10, x, y, 1) that is nearest to flow12 where weight is set, at all pixels, (B,2,H,W).

    Least squares for each image, in float64.
    """
    count, _, height, width = flow10.shape
    with torch.autocast(flow10.device.type, enabled=False):
        place = coordinate_grid(height, width, flow10.device).double() / max(height, width)
        given = torch.cat([flow10.double(), place.expand(count, -1, -1, -1)], dim=1)
        given = torch.cat([given, torch.ones_like(given[:, :1])], dim=1).flatten(2)
        weighted = given * weight.double().flatten(2)
        ridge = RIDGE * weight.double().sum((1, 2, 3)).clamp(min=1).view(-1, 1, 1)
        products = weighted @ given.mT + ridge * torch.eye(given.shape[1]).to(given)
        factors = torch.linalg.solve(products, weighted @ flow12.double().flatten(2).mT)
        return (factors.mT @ given).view(count, 2, height, width).float()
