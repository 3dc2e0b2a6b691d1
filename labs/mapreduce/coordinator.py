"""The MapReduce coordinator, which the paper calls the master (Dean & Ghemawat 2004, section 3).

It schedules the tasks of one job. It never reads or writes the job's data.
"""

# Your imports here.
from labs.node import Node, handler
from mapreduce.messages import (
    Assignment,
    Exit,
    GetTask,
    MapDone,
    MapTask,
    Noted,
    ReduceDone,
    ReduceTask,
    Wait,
)

TASK_TIMEOUT = 10.0  # seconds until an unfinished task may be reassigned, from step 4 on

# From step 2a on: what must the coordinator remember? See section 3.2.
# Your code here.


class Coordinator(Node):
    """A scheduler that assigns the tasks of one job to workers.

    From step 2b on, no reduce task is assigned until every map task has completed. From step 4 on,
    a task that is unfinished after ten seconds is reassigned.

    Args:
        files: The input files, one per map task.
        n_reduce: The number of reduce tasks, at least 1.
    """

    def __init__(self, files: list[str], n_reduce: int) -> None:
        raise NotImplementedError("Coordinator.__init__ is not implemented")

    async def main(self) -> None:
        """Keep running while the job is unfinished. From step 5 on, return soon after its end."""
        raise NotImplementedError("Coordinator.main is not implemented")

    @handler
    async def get_task(self, request: GetTask) -> Assignment:
        """Reply with a task for the worker or, in later steps, with `Wait` or `Exit`."""
        raise NotImplementedError("Coordinator.get_task is not implemented")

    @handler
    async def map_done(self, request: MapDone) -> Noted:
        """Handle a worker's report that it has completed a map task."""
        # From step 4 on, a report can arrive after its task was reassigned.
        raise NotImplementedError("Coordinator.map_done is not implemented")

    @handler
    async def reduce_done(self, request: ReduceDone) -> Noted:
        """Handle the report of a reduce task. The job is complete when all reduce tasks are."""
        # You need this from step 2b on.
        raise NotImplementedError("Coordinator.reduce_done is not implemented")

    # Your code here.
