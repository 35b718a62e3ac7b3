"""CPU of a party in MPyC: two parties share a vector each, all multiply them and open the sum of the products."""

import sys
import time

from measurement import SETTING, say

import numpy as np
from mpyc.runtime import mpc


async def main():
    products = SETTING["products"]
    field = mpc.SecFld(modulus=2**127 - 1)
    own = field.array(field.field.array(np.arange(products, dtype=object)))
    await mpc.start()
    before = time.process_time()
    x, y = mpc.input(own, senders=[0, 1])
    total = await mpc.output((x * y).sum())
    seconds = await mpc.transfer(time.process_time() - before)
    await mpc.shutdown()
    if int(total) != sum(i * i for i in range(products)):
        sys.exit("The sum of the products is wrong.")
    if mpc.pid == 0:
        say("result", us=np.mean(seconds) * 1e6 / products)


mpc.run(main())
