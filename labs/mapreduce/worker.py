"""The MapReduce worker, which executes one task at a time (Dean & Ghemawat 2004, section 3.1).

Files in the shared directory:

    mr-X-Y      intermediate file: the pairs from map task X for reduce task Y
    mr-out-Y    output file of reduce task Y
"""

# Your imports here.
from labs.node import CallTimeout, Node, Request, RPCError
from mapreduce.app import App, format_line, read_input
from mapreduce.messages import Exit, GetTask, MapDone, MapTask, ReduceDone, ReduceTask, Wait

POLL = 0.1  # seconds that an idle worker waits before it requests a task again
CALL_TIMEOUT = 0.3  # seconds to wait for a reply
TRIES = 50  # only for hardening: failed attempts before a worker gives up (15 s in total)

# From step 2a on, all workers must agree on the reduce task of a key.
# Your code here.


class Worker(Node):
    """A node that requests tasks from the coordinator and executes them until the job is complete.

    From step 3 on, intermediate and output files appear atomically. From step 5 on, the worker exits
    if the coordinator stops replying.

    Args:
        coordinator: The coordinator's node ID.
        app: The job's `map` and `reduce` functions.
        folder: The shared directory that holds all files. Inputs may also have absolute paths.
    """

    def __init__(self, coordinator: str, app: App, folder: str) -> None:
        raise NotImplementedError("Worker.__init__ is not implemented")

    async def main(self) -> None:
        """Execute tasks until the job is complete or, from step 5 on, the coordinator is gone."""
        # Request a task, execute it, report it. From step 5 on, a call can fail.
        raise NotImplementedError("Worker.main is not implemented")

    # Add any methods that you need.
    # Your code here.
