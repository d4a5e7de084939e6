"""Scenes that show little of their motion."""

import numpy as np

from mdflow.ops.directions import warp
from scripts.make_weights.scenes.featureless import WithFeatureless


def test_they_have_less_texture_and_move_as_their_labels_say():
    usual, featureless = (
        list(WithFeatureless(9, (64, 80), (3, 6), appearance=False, texture_count=2, featureless=share))
        for share in (0, 1)
    )

    def texture(pairs):
        return np.mean([np.median(np.abs(np.diff(pair.image1.astype(float), axis=1))) for pair in pairs])

    def misfit(share):
        return sum(
            np.abs(warp(pair.image2, share * pair.flow12).astype(float) - pair.image1)[pair.visible1].mean()
            for pair in featureless
        )

    assert texture(featureless) < 0.5 * texture(usual)
    assert misfit(1) < 0.4 * misfit(0)
