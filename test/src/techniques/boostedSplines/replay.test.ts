/** A measurement that continues from earlier totals equals one that starts anew. */
import { expect, it, vi } from "vitest";
import { float64ToBytes } from "#src/learning/littleEndian.ts";
import { Replay } from "#src/techniques/boostedSplines/rounds/replay.ts";
import type { Measuring } from "#src/techniques/boostedSplines/validation/measuring.ts";

/** Returns its three totals, and names each sum after the earlier ones. */
function* collect(): Measuring<number[]> {
	const seen: number[] = [];
	while (seen.length < 3) {
		const [total = 0] = yield { name: seen.join(), length: 1, span: 1, compute: () => new Float64Array(1) };
		if (total < 0) throw new RangeError("negative");
		seen.push(total);
	}
	return seen;
}

function follow(replay: Replay<number[]>, ...totals: number[]) {
	const tally = { widenings: 0, totals: totals.map((total) => float64ToBytes(Float64Array.of(total))) };
	const { sum, result } = replay.follow(tally, []);
	return sum?.name ?? result;
}

it("continues a measurement, and starts it again if a round was replaced", () => {
	const start = vi.fn(collect);
	const replay = new Replay(start);
	expect([follow(replay), follow(replay, 1), follow(replay, 1), follow(replay, 1, 2)]).toEqual([
		"",
		"1",
		"1",
		"1,2",
	]);
	expect(start).toHaveBeenCalledTimes(1);

	expect(follow(replay, 1, 5)).toBe("1,5");
	expect(follow(replay, 1)).toBe("1");
	expect(follow(replay, 1, 2, 3)).toEqual([1, 2, 3]);
	expect(follow(replay, 1, 2, 3)).toEqual([1, 2, 3]);
});

it("starts again after a measurement has failed", () => {
	const replay = new Replay(collect);
	follow(replay, 1);
	expect(() => follow(replay, 1, -1)).toThrow(RangeError);
	expect(follow(replay, 1, 2)).toBe("1,2");
});
