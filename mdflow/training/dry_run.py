"""What `--dry-run` does for a training of one network."""

from mdflow.config import PretrainConfig, SuperviseConfig
from mdflow.data.unjudged import AllJudged
from mdflow.errors import InputError
from mdflow.system.settings import as_yaml
from mdflow.training.judging import open_judges
from mdflow.training.messages import announce, say, say_data, warn
from mdflow.training.request import Request, only_network
from mdflow.training.runs.folder import Onlooker, check_run, require_place
from mdflow.training.start import open_training_data
from teachers import has_publisher, published_weights


def say_run(config: PretrainConfig | SuperviseConfig, request: Request) -> None:
    """Open the network and the data, and print them with all settings. Nothing is written or downloaded."""
    require_place(config.out)
    judges = open_judges(config, request.judges)
    if request.resume:
        check_run(config, resume=True)
    if published_weights.is_asked_for(config.network.init) or has_publisher(config.network.name):
        warn("a dry run downloads no weights, so the network was not opened.")
    else:
        only_network(config, request)
    say(announce(Onlooker(config.out), config, [(config.network, config.steps)]))
    try:
        say_data(open_training_data(config, judges))
    except AllJudged:
        raise
    except InputError as error:  # the settings of a config file are worth seeing without its data too
        warn(f"{str(error).rstrip('.')}. The run would stop here.")
    say(f"The settings, as config.yaml will have them:\n\n{as_yaml(config.model_dump(mode='json'))}")
