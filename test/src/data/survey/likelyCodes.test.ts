import { expect, it } from "vitest";
import { Tally } from "#src/data/survey/cellTally.ts";

it.each([
	[[-99, 3, 4, -99], "-99"],
	[[999, 999, -9, 20, 70, -9], "-9,999"],
	[[99, 99, 0, 19], "99"],
	[[99, 99, 0, 20], undefined],
	[[-99, 3, 4], undefined],
	[[-99, -99, -1, 4], undefined],
	[[99, 99, 1, 1], undefined],
])("finds the codes of %j, in chunks and in shards", (values, codes) => {
	const tally = () => new Tally([-1000, 1000]);
	const [chunked, merged] = [tally(), tally()];
	for (const [row, value] of values.entries()) {
		const shard = tally();
		for (const one of [shard, chunked]) one.add(Float64Array.of(value), 1, 0);
		merged.merge(shard.part(), row);
	}
	expect([chunked.codeSearch.codes, merged.codeSearch.codes]).toEqual([codes, codes]);
});
