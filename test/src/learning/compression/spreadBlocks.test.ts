import { expect, it } from "vitest";
import { BLOCK_VALUES, changeSpreadBlocks } from "#src/learning/compression/spreadBlocks.ts";

it.each([
	[1, 16],
	[11, 16],
	[261, 8],
])("gives each of %i blocks its runs of %i values, and writes them back", (blocks, run) => {
	const words = new Int32Array(blocks * BLOCK_VALUES);
	for (let i = 0; i < words.length; i++) words[i] = i;
	const room = new Int32Array(BLOCK_VALUES);
	const visited: number[] = [];
	let misplaced = 0;

	changeSpreadBlocks(words, room, (block) => {
		visited.push(block);
		for (let i = 0, end = room.length; i < end; i++) {
			if (room[i] !== (Math.floor(i / run) * blocks + block) * run + (i % run)) misplaced++;
			room[i] = ~room[i]!;
		}
	});

	expect(visited).toEqual(Array.from({ length: blocks }, (_, block) => block));
	expect(misplaced).toBe(0);
	expect(words.every((word, i) => word === ~i)).toBe(true);
});
