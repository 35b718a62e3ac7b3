/** An exact study among nodes of which one has fewer records than the charter's minimum. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import { ComputingNodes } from "./computingNodes.ts";
import { ROWS, STUDY, schema, WAIT, writeTable } from "./wardJobs.ts";

const cutTable = (rows: number, site = 0) =>
	writeTable(site)
		.split("\n")
		.slice(0, rows + 1)
		.join("\n");

async function openNodes(sizes: readonly number[], policy: object = {}): Promise<ComputingNodes> {
	const files = sizes.map((rows, site) => ({ schema, csv: cutTable(rows, site) }));
	const rules = { dataRequirements: { minimumRecords: 10 } };
	const all = await ComputingNodes.withFiles("ward", files, { techniques: ["study"], ...policy }, rules);
	onTestFinished(() => all.close());
	return all;
}

async function listProblems(all: ComputingNodes, place: number): Promise<string[]> {
	const { problems } = await all.nodes[place]!.jobs.judge(STUDY as never);
	return problems.map(({ code }) => code);
}

it("shows that a site has nine records only after approval, and runs without it", {
	tags: "slow",
}, async () => {
	const all = await openNodes([ROWS, ROWS, 10, 9], { autoApproveJobs: false });
	for (const place of [2, 3]) expect(await listProblems(all, place)).toEqual([]);

	const [{ jobs }, small] = [all.nodes[0]!, all.nodes[3]!.jobs];
	const { id: job } = await jobs.submit({ spec: STUDY as never });
	await vi.waitUntil(() => small.waitingForPerson().length > 0, WAIT);
	await expect(small.approve({ job })).rejects.toThrow(/requires 10 records.*reject/s);
	await small.reject({ job, reason: "not now" });
	await vi.waitFor(async () => {
		for (const node of all.nodes)
			if (node.jobs.waitingForPerson().length > 0) await node.jobs.approve({ job });
		expect((await jobs.show({ job })).state).toBe("completed");
	}, WAIT);
	expect((await jobs.show({ job })).answer).toMatchObject({ analyses: [{ records: 2 * ROWS + 10 }] });
});

it("answers alike for nine and ten records if the policy allows no exact results", {
	tags: "slow",
}, async () => {
	const all = await openNodes([9, 10, ROWS], { exactResultsPerYear: 0 });
	for (const place of [0, 1]) expect(await listProblems(all, place)).toEqual(["policy.exact_results"]);
});

it("stops if a dataset shrinks after the approval, and runs again once it is large enough", {
	tags: "slow",
}, async () => {
	const opened = vi.spyOn(Datasets, "open");
	onTestFinished(() => opened.mockRestore());
	const folder = await mkdtemp(join(tmpdir(), "althing-small-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const all = await openNodes([ROWS, ROWS, ROWS]);
	const datasets: Datasets = await opened.mock.results[1]!.value;
	const replaceDataset = async (rows: number) => {
		const path = join(folder, `${rows}.csv`);
		await writeFile(path, cutTable(rows, 1));
		await datasets.remove({ name: "ward" });
		await datasets.add({ name: "ward", path, description: schema, accept: true });
	};
	const [first, second, third] = all.nodes.map(({ jobs }) => jobs);
	for (const place of [1, 2]) all.nodes[place]!.policy.autoApproveJobs = false;
	const { id: job } = await first!.submit({ spec: STUDY as never });
	for (const jobs of [second!, third!]) await vi.waitUntil(() => jobs.waitingForPerson().length > 0, WAIT);

	await second!.approve({ job });
	await replaceDataset(4);
	await third!.approve({ job });
	await vi.waitFor(async () => expect((await second!.show({ job })).reason).toContain("now has fewer"), WAIT);

	await replaceDataset(ROWS);
	const { id: again } = await first!.submit({ spec: STUDY as never });
	for (const jobs of [second!, third!]) {
		await vi.waitUntil(() => jobs.waitingForPerson().length > 0, WAIT);
		await jobs.approve({ job: again });
	}
	await all.answersOf(again);
});
