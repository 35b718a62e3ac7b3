import { getHeapStatistics } from "node:v8";
import { expect, test } from "vitest";
import { collectGarbageIfLarge } from "#node/workers/collectGarbage.ts";

const MIB = 2 ** 20;

test("large arrays are freed once they are dropped", () => {
	collectGarbageIfLarge();
	const arrays = [new Uint8Array(48 * MIB), new Uint8Array(48 * MIB)];
	const heldBytes = getHeapStatistics().external_memory;

	arrays.pop();
	collectGarbageIfLarge();

	expect(getHeapStatistics().external_memory).toBeLessThan(heldBytes - 40 * MIB);
	expect(arrays[0]).toHaveLength(48 * MIB);
});
