"""Multiplications on shares in MPyC: `python3 mpc.py NUMBER -M3 --no-log`. Prints figures of the first party."""

import json
import resource
import sys

try:
    import mpyc
    import numpy as np
    from mpyc.runtime import mpc
except ImportError:
    print("{}")
    sys.exit()


def cpu_seconds():
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


async def main():
    number = int(sys.argv[1])
    field = mpc.SecFld(modulus=2**127 - 1)
    await mpc.start()
    values = field.array(field.field.array(np.arange(number, dtype=object)))
    before = cpu_seconds()
    await mpc.gather(values * values)
    seconds = cpu_seconds() - before
    if mpc.pid == 0:
        print(json.dumps({"version": mpyc.__version__, "seconds": seconds}), flush=True)
    await mpc.shutdown()


mpc.run(main())
