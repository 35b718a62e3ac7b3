/** The thread that keeps what trials have read. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { StreamThread } from "#node/data/streaming/streamThread.ts";
import { jobOf } from "../../src/techniques/study/trial/trying.ts";
import { Site } from "./deliveries/site.ts";
import { numbers, PLAIN, visits } from "./deliveries/visits.ts";

let site: Site;
beforeEach(async () => {
	site = new Site();
	await site.start();
	await site.write("t/1.csv", `${visits(numbers(0), (row) => row % 5)}p0,700,5,no\n`);
	await site.add("t", { description: { ...PLAIN, clusters: ["id"] } });
});
afterEach(async () => {
	vi.restoreAllMocks();
	await site.end();
});

/** Tries a model without the largest values of `x`, after one with them. */
async function flagged() {
	const set = site.datasets.source("t");
	const model = (where?: string) =>
		jobOf(set.description, { analyses: [{ kind: "glm", formula: "ill ~ y + cluster(id)", where }] });
	const others = [{ title: "job old", isAccepted: true, study: model() }];
	const question = { study: model("x < 690"), others, timeoutMs: 600_000 };
	return (await site.datasets.streams.trial(set, question, new AbortController().signal)).findings.join();
}

it("gets each study once, and ends when a dataset grows or is removed", { tags: "slow" }, async () => {
	const { mock } = vi.spyOn(StreamThread.prototype, "run");
	const trials = () =>
		mock.calls.flatMap(([task], at) =>
			task.kind === "trial"
				? {
						thread: mock.contexts[at] as StreamThread,
						sent: [...task.studies.values()].filter(Boolean).length,
					}
				: [],
		);
	expect(await flagged()).toContain("differ by 1 of");
	expect(await flagged()).toContain("differ by 1 of");

	await site.write("t/2.csv", `${visits(numbers(100), (row) => row % 5)}p0,701,6,no\n`);
	await site.extend("t");
	expect(await flagged()).toContain("differ by 2 of");
	expect(trials().map(({ sent }) => sent)).toEqual([1, 0, 1]);
	expect(trials().map(({ thread }) => thread.hasEnded)).toEqual([true, true, false]);

	await site.write("t/1.csv", visits(numbers(0)));
	await expect(flagged()).rejects.toMatchObject({ code: "data.changed" });

	await site.datasets.remove({ name: "t" });
	await vi.waitUntil(() => trials().every(({ thread }) => thread.hasEnded), { timeout: 100_000 });
});
