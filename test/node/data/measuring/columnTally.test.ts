import { expect, test } from "vitest";
import { ColumnTally } from "#node/data/measuring/columnTally.ts";
import { COUNTED_VALUES, FrequentValues } from "#node/data/measuring/frequentValues.ts";

const REPEATED = ["", "NA", "-", "0", "1", "7", "7.0", "2.5", "-3", "yes", "Köln", "2020-03-01", "A17"];

test.each([true, false])("counts chunks as it counts single cells, with asValues %s", (asValues) => {
	// More distinct cells than are remembered, some of which repeat later.
	const cells = Array.from({ length: 14_000 }, (_, row) =>
		row % 2 === 0 ? REPEATED[(row * row) % REPEATED.length]! : String((row * 31) % 9001),
	).concat(REPEATED);
	const options = { format: {}, publicRows: 15_000, asValues, repeatFloor: 5 };
	const [single, chunked] = [new ColumnTally(options), new ColumnTally(options)];
	for (const cell of cells) single.add(cell);
	for (let from = 0; from < cells.length; from += 2048) chunked.addAll(cells.slice(from, from + 2048));

	const list = (tally: ColumnTally) => {
		const { kinds, consecutivePairs, repeats, doubtfulCells, ranges, forms, values, spellings } = tally;
		const ordered = [[...values.keys], [...tally.firstCells]];
		return [kinds, consecutivePairs, repeats, doubtfulCells, ranges, forms, values.cells, spellings, ordered];
	};
	expect(single.repeats).toBeGreaterThan(0);
	expect(JSON.stringify(list(chunked))).toBe(JSON.stringify(list(single)));
});

test("adds a value several times as it adds it one by one, also while it has to forget others", () => {
	const [single, weighted] = [new FrequentValues(), new FrequentValues()];
	const add = (value: string, times: number) => {
		for (let i = 0; i < times; i++) single.add(value);
		weighted.add(value, times);
	};
	for (let i = 0; i < COUNTED_VALUES; i++) add(`v${i}`, 3 + (i % 2));
	add("rare", 2);
	add("frequent", 5);

	expect(weighted.needsRecount).toBe(true);
	expect([weighted.counts.get("rare"), weighted.counts.get("frequent")]).toEqual([undefined, 4]);
	expect([...weighted.counts].join()).toBe([...single.counts].join());
});
