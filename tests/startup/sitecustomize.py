"""Makes Python collect garbage less often, when this directory is on PYTHONPATH.

Collections are about a third of the cost of starting and exiting Jupyter's programs. This does not
import `autograder.garbage`, because a test may run another copy of that package.
"""

import atexit
import gc

gc.set_threshold(50_000)
atexit.register(gc.freeze)
