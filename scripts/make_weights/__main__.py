"""`python -m scripts.make_weights RECIPE` runs a recipe of configs/shipped/."""

import sys

from scripts.make_weights.recipes import main

sys.exit(main())
