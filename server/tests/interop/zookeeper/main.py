"""Runs the suite zookeeper: importing a module registers its tests."""

import logging
import warnings

import alone  # noqa: F401
import provisioned  # noqa: F401
import restarts  # noqa: F401
import returns  # noqa: F401
import takeovers  # noqa: F401
import compares  # noqa: F401
import stores  # noqa: F401
import harness

logging.disable(logging.CRITICAL)
warnings.simplefilter("ignore")
harness.TEST_SECONDS_MAX = 240  # ensembles start, elect and end several times in a test
harness.run("zookeeper", parallel=1)
