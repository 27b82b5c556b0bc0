"""Processes and time for the simulated cluster. Only one task runs at a time, so a seed always gives one history."""

from __future__ import annotations

import heapq
import itertools
import math

from greenlet import GreenletExit, getcurrent, greenlet


class Task(greenlet):
    """A process or thread on a node, or a part of the simulation if `node` is None."""

    def __init__(self, kernel, node, work, stdin):
        super().__init__(parent=kernel.main)
        self.kernel, self.node, self.work, self.stdin = kernel, node, work, stdin
        self.pid, self.creator = next(kernel.numbers), getcurrent()
        self.alive, self.result, self.waiter, self.alarm = True, None, None, None

    def run(self):
        self.result = self.work()
        self.kernel.end(self)


class Kernel:
    """Runs the task whose time has come. Those of a frozen node wait until it thaws."""

    def __init__(self):
        self.now, self.main, self.numbers = 1000.0, getcurrent(), itertools.count(2)
        self.tasks, self._due, self._parked = {}, [], []

    def _wake(self, task, when):
        task.alarm = next(self.numbers)
        heapq.heappush(self._due, (when, task.alarm, task))

    def spawn(self, node, work, after=0.0, stdin=()):
        task = Task(self, node, work, stdin)
        self.tasks[task.pid] = task
        self._wake(task, self.now + after)
        return task

    def sleep(self, seconds):
        task = getcurrent()
        if not task.alive:
            raise GreenletExit
        self._wake(task, self.now + seconds)
        self.main.switch()

    def join(self, task, seconds=math.inf):
        """Wait for the end of a task, and return its result; None if it was killed or takes longer."""
        if task.alive:
            task.waiter = getcurrent()
            self.sleep(seconds)
            task.waiter = None
        return task.result

    def end(self, task):
        task.alive = False
        if task.waiter:
            self._wake(task.waiter, self.now)

    def thaw(self):
        for task in self._parked:
            self._wake(task, self.now)
        self._parked.clear()

    def run(self, work):
        """Run all tasks until this one has ended."""
        first = self.spawn(None, work)
        try:
            while first.alive:
                self.now, alarm, task = heapq.heappop(self._due)
                if task.alive and alarm == task.alarm:
                    if task.node and task.node.frozen:
                        self._parked.append(task)
                    else:
                        task.switch()
        finally:
            for task in list(self.tasks.values()):
                task.alive = False
                if task:
                    task.throw()
