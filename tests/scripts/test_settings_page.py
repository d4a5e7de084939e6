from pathlib import Path

from mdflow.config import PretrainConfig, RunConfig
from mdflow.distillation.turn import Size, Turn
from scripts.settings_page import VERBS, flat, groups, meanings_of, settings_page

PAGE = Path(__file__).parents[2] / "docs" / "settings.md"


def test_the_page_is_that_of_the_settings():
    """`make settings` writes it."""
    assert PAGE.read_text(encoding="utf-8") == settings_page()


def test_pretrain_is_shown_with_the_optimiser_and_the_decoder_that_it_uses():
    shown_part = settings_page().partition("## `pretrain`")[2].partition("\n## ")[0]
    assert "| `one_decoder` | true |" in shown_part
    assert "`optimiser.soap` true" in shown_part and "`optimiser.orthogonal` true" not in shown_part


def test_every_setting_has_a_meaning_and_a_row():
    for kind in (*groups(), *VERBS.values(), RunConfig, Turn, Size):
        for name, meaning in meanings_of(kind).items():
            group = isinstance(kind.model_fields[name].annotation, type) and hasattr(
                kind.model_fields[name].annotation, "model_fields"
            )
            assert group or meaning, f"{kind.__name__}.{name} has no text below it"
            assert "\n\n" not in meaning
    page = settings_page()
    keys = [key for key in flat(PretrainConfig().model_dump()) if not key.startswith(("network.", "self_loss."))]
    assert len(keys) > 60
    assert [key for key in keys if f"| `{key}` |" not in page] == []
