/** PSI and vertical trees on registered tables of visits, with cohorts and derived columns. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { scoreFile } from "#node/cli/models/verticalScores.ts";
import type { VerticalTreesModel } from "#src/techniques/vertical/trees/model.ts";
import { ComputingNodes, type TableFile } from "./computingNodes.ts";

const PATIENTS = Array.from({ length: 300 }, (_, i) => i + 1);
const isIll = (patient: number) => patient % 2 === 0;
const number = { kind: "number", bounds: [0, 1000] };

/** @param cells of one patient's rows */
function table(columns: readonly string[], cells: (patient: number) => number[][]): TableFile {
	const features = { scale: "none", columns: Object.fromEntries(columns.map((name) => [name, number])) };
	// Every second row spells the id with a leading zero.
	const rows = PATIENTS.flatMap((patient) =>
		cells(patient).map((row, visit) => [`${visit % 2 === 1 ? "0" : ""}${patient}`, ...row]),
	);
	return {
		schema: { name: columns[0], key: "patient", person: "patient", features },
		csv: [["patient", ...columns], ...rows].join("\n"),
	};
}

const visits = (patient: number) => Array.from({ length: patient === 10 ? 1000 : 3 }, (_, visit) => visit);
const FILES = [
	table(["severity", "visit"], (patient) => visits(patient).map((visit) => [isIll(patient) ? 5 : 0, visit])),
	// Only the difference of the two columns predicts the label.
	table(["before", "after", "id"], (patient) =>
		visits(patient).map(() => [patient, patient + (isIll(patient) ? 1 : -1), patient]),
	),
	table(["age"], (patient) => [[patient % 90]]),
];

let nodes: ComputingNodes;
let [hospital, laboratory]: string[] = [];

beforeAll(async () => {
	const policy = { techniques: ["psi", "vertical_learning"], maximumMemoryMiB: 1024 };
	nodes = await ComputingNodes.withFiles("visits", FILES, policy);
	[hospital, laboratory] = nodes.keys.map(({ peer }) => peer);
}, 60_000);
afterAll(() => nodes.close());

const psi = (data: object, more: object = {}) =>
	JSON.stringify({
		name: "common",
		technique: "psi",
		data: { set: "visits", maximumRecords: 400, from: [hospital, laboratory], ...data },
		privacy: { mechanism: "none" },
		...more,
	});

/** Submits a job that the laboratory's policy must leave to a person, and approves it there. */
async function approved(file: string): Promise<{ id: string; answers: unknown[] }> {
	const { id } = await nodes.submit(file);
	const { jobs } = nodes.nodes[1]!;
	await vi.waitUntil(() => jobs.waitingForPerson().some(({ jobId }) => jobId === id), { timeout: 20_000 });
	await jobs.approve({ job: id });
	return { id, answers: await nodes.answersOf(id) };
}

it("lists each patient of a cohort once, by the first row in the file", { tags: "slow" }, async () => {
	const { answers } = await approved(psi({ at: { [laboratory!]: { where: "id in (2, 10, 11)" } } }));
	expect(answers).toMatchObject([{ matches: 3, records: 3 }, { matches: 3, records: 3 }, undefined]);
	const lines = (await readFile((answers[1] as { file: string }).file, "utf8")).trim().split("\n");
	expect(
		lines
			.slice(1)
			.map((line) => line.slice(2))
			.sort(),
	).toEqual(["1028,11", "28,10", "4,2"]);
});

it("never asks for approval of a job that the policy accepts", { tags: "slow" }, async () => {
	const { jobs } = nodes.nodes[2]!;
	let isDone = false;
	const finished = approved(psi({ at: { [laboratory!]: { where: "id in (3, 4)" } } })).finally(() => {
		isDone = true;
	});
	let waiting = 0;
	for (; !isDone; await setImmediate()) waiting += jobs.waitingForPerson().length;
	await finished;
	expect(waiting).toBe(0);
});

it("encodes a published list again for another cohort", { tags: "slow" }, async () => {
	for (const matches of [5, 8]) {
		const data = { publishedBy: laboratory, at: { [laboratory!]: { where: `id <= ${matches}` } } };
		const { answers } = await approved(psi(data, { protocol: "published_set" }));
		expect(answers[0]).toMatchObject({ matches });
	}
});

it("counts persons with noise, and refuses to count their rows", { tags: "slow" }, async () => {
	const privacy = { mechanism: "site_gaussian", epsilon: 3, delta: 1e-6 };
	const results = { kind: "count" };
	const [answer] = await nodes.answersTo(psi({}, { results, privacy: { ...privacy, unit: "person" } }));
	const { matches, standardError } = answer as { matches: number; standardError: number };
	expect(Math.abs(matches - PATIENTS.length)).toBeLessThan(8 * standardError);
	const { id } = await nodes.submit(psi({}, { results, privacy }));
	const shown = () => nodes.nodes[0]!.jobs.show({ job: id });
	await vi.waitUntil(async () => (await shown()).state === "rejected", { timeout: 20_000 });
	expect((await shown()).reason).toContain("Add `privacy.unit: person`");
});

it("trains vertical trees on derived columns, and scores a file with them", { tags: "slow" }, async () => {
	const { id, answers } = await approved(
		JSON.stringify({
			name: "trees",
			technique: "vertical_learning",
			data: {
				set: "visits",
				records: 280,
				maximumRecords: 400,
				classes: ["no", "yes"],
				label: "ill",
				at: {
					[hospital!]: { derive: { ill: { expression: "severity > 0" } } },
					[laboratory!]: {
						where: "id <= 280",
						derive: { rose: { expression: "after > before" } },
						features: ["rose"],
					},
				},
			},
			model: { kind: "boosted_trees", trees: 1, depth: 1 },
			training: { spareRounds: 0 },
			privacy: { mechanism: "site_gaussian", epsilon: 6, delta: 1e-6, unit: "person" },
			aggregation: { minimumSurvivors: 3, phaseTimeoutMs: 30_000 },
		}),
	);
	const { parts } = answers[0] as VerticalTreesModel;
	const part = parts.findIndex(({ description }) => description.name === "before") + 1;
	const folder = await mkdtemp(join(tmpdir(), "althing-scores-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const path = join(folder, "new.csv");
	await writeFile(path, "patient,before,after,id\nup,7,8,900\ndown,7,6,901\n");
	const detail = await nodes.nodes[1]!.jobs.show({ job: id });
	const { records } = await scoreFile(detail, part, path);
	expect(records.map(({ key }) => key)).toEqual(["up", "down"]);
	expect(records[0]!.scores[0]! - records[1]!.scores[0]!).toBeGreaterThan(0.5);
	expect(detail.notices).toContain("this job uses one row of each person here, drawn at random");
	expect(nodes.fatal).toEqual([]);
});
