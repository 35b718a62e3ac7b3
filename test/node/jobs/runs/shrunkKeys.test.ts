/** A dataset that is replaced by one below the charter's minimum while a PSI job without noise runs. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import * as minimum from "#node/jobs/admission/minimumRecords.ts";
import { ComputingNodes } from "./computingNodes.ts";
import { WAIT, schema as ward } from "./wardJobs.ts";

const MINIMUM = 10;
const schema = { ...ward, key: "id" };

function writeTable(rows: number): string {
	const lines = Array.from({ length: rows }, (_, row) => `p${row},${20 + row},${row % 2 ? "yes" : "no"}`);
	return ["id,age,died", ...lines].join("\n");
}

/** Submits a job, and replaces the second node's dataset just after it has passed the check at the job's start. */
async function runWithReplacement(protocol: string, rows: number) {
	onTestFinished(() => void vi.restoreAllMocks());
	const opened = vi.spyOn(Datasets, "open");
	const folder = await mkdtemp(join(tmpdir(), "althing-shrunk-keys-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const files = Array.from({ length: 3 }, () => ({ schema, csv: writeTable(40) }));
	const rules = { dataRequirements: { minimumRecords: MINIMUM } };
	const all = await ComputingNodes.withFiles("ward", files, { techniques: ["psi"] }, rules);
	onTestFinished(() => all.close());
	const datasets: Datasets = await opened.mock.results[1]!.value;
	const peers = all.keys.map(({ peer }) => peer);

	const path = join(folder, "replacement.csv");
	await writeFile(path, writeTable(rows));
	const { requireMinimumRecords } = minimum;
	const passes = vi.spyOn(datasets.streams, "overKeys");
	let isReplaced = false;
	vi.spyOn(minimum, "requireMinimumRecords").mockImplementation(async (job, given) => {
		await requireMinimumRecords(job, given);
		if (job.self !== peers[1] || isReplaced) return;
		isReplaced = true;
		await datasets.remove({ name: "ward" });
		await datasets.add({ name: "ward", path, description: schema, accept: true });
		passes.mockClear();
	});

	const data = {
		set: "ward",
		maximumRecords: 1000,
		from: protocol === "shares_of_zero" ? peers : peers.slice(0, 2),
		...(protocol === "published_set" && { publishedBy: peers[1] }),
	};
	const spec = { name: "common", technique: "psi", protocol, data, privacy: { mechanism: "none" } };
	const { id: job } = await all.nodes[0]!.jobs.submit({ spec: spec as never });
	const shown = await vi.waitFor(async () => {
		for (const { jobs } of all.nodes) if (jobs.waitingForPerson().length > 0) await jobs.approve({ job });
		const detail = await all.nodes[1]!.jobs.show({ job });
		expect(["completed", "failed"], detail.reason).toContain(detail.state);
		return detail;
	}, WAIT);
	expect(isReplaced).toBe(true);
	return { shown, passes };
}

it.for(["x25519", "published_set", "shares_of_zero"])(
	"reads no key of a shrunk dataset: %s",
	{ tags: "slow" },
	async (protocol) => {
		const { shown, passes } = await runWithReplacement(protocol, MINIMUM - 1);
		expect(shown).toMatchObject({ state: "failed", reason: expect.stringContaining("now has fewer") });
		expect(passes).not.toHaveBeenCalled();
	},
);

it("compares the keys of a replacement that just reaches the minimum", { tags: "slow" }, async () => {
	const { shown, passes } = await runWithReplacement("x25519", MINIMUM);
	expect(shown).toMatchObject({ state: "completed", answer: { matches: MINIMUM } });
	expect(passes).toHaveBeenCalled();
});
