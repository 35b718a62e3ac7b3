/** A failure on streamed records becomes an overflow of one sum. */
import { expect, it } from "vitest";
import { scanTable, sumOverBlocks } from "#src/techniques/study/contract/scan.ts";
import { containedScans } from "#src/techniques/study/rounds/containedScans.ts";

function valuesFor(rows: number): number[] {
	const scans = () => sumOverBlocks(1, (block) => [new Uint8Array(block.rows).length]);
	return [...scanTable(containedScans({ scans, length: 1 } as never), { rows } as never)];
}

it("keeps the values of a scan that succeeds", () => expect(valuesFor(3)).toEqual([3]));

it("overflows if a block fails", () => expect(valuesFor(-1)).toEqual([Number.NaN]));
