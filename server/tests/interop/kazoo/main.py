"""Runs the kazoo suite, or its tests with credentials for the suite secure: importing a module registers its tests."""

import logging
import os
import warnings

import harness

if "INTEROP_CREDENTIALS" in os.environ:
    import secure  # noqa: F401
else:
    import basics  # noqa: F401
    import chaos  # noqa: F401
    import locks  # noqa: F401
    import recipes  # noqa: F401
    import restores  # noqa: F401
    import sessions  # noqa: F401
    import systems_data  # noqa: F401
    import systems_ha  # noqa: F401
    import watchers  # noqa: F401

logging.disable(logging.CRITICAL)
warnings.simplefilter("ignore")
harness.run("kazoo", parallel=6)
