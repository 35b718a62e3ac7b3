import { expect, test } from "vitest";
import { reduceScatter } from "../../bench/aggregation/reduceScatter.ts";

const OPTIONS = { sites: [5], parameters: [25_000_000], scale: [500], megabits: [100], rtt: [80] };

test("reduce-scatter takes the all-reduce limit and five delays, and the table names its scale", async () => {
	const [table] = await reduceScatter.run(OPTIONS);
	expect(table?.title).toContain("scaled down 500 times");
	expect(table?.rows[0]?.["busiest uplink MB"]).toBeCloseTo(160, 0);
	expect(table?.rows[0]?.["transfer s"]).toBeCloseTo(12.8 + 5 * 0.04, 1);
});

test("a smaller model crosses the leader's downlink and then its uplink, once for each other site", async () => {
	const [table] = await reduceScatter.run({ ...OPTIONS, parameters: [1_000_000] });
	expect(table?.rows[0]?.["transfer s"]).toBeCloseTo(2 * 4 * 0.32 + 4 * 0.04, 1);
});

test.each([{ sites: [2] }, { sites: [33] }, { scale: [7] }, { megabits: [0] }])(
	"%j is refused",
	async (wrong) => {
		await expect(reduceScatter.run({ ...OPTIONS, ...wrong })).rejects.toMatchObject({
			code: "bench.bad_option",
		});
	},
);
