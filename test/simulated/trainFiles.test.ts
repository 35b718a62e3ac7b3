/** `althing train FILE --federation` at three nodes, which have only their own files. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";
import { buildSchema, COLUMNS } from "../node/training/joint/hashedProposal.ts";
import { patientsCsv } from "../node/training/joint/patients.ts";

/** The fewest that an additive model takes. */
const ROUNDS = 50;

let fleet: Fleet;
let [a, b, c] = [] as unknown as [FleetNode, FleetNode, FleetNode];

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		policy: { autoApproveJobs: false },
		// This ledger counts more for the same job.
		...(index === 1 && { budgets: { epsilon: 20 } }),
	}));
	[a, b, c] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
	await fleet.found();
});

afterAll(() => fleet?.end());

async function written(node: FleetNode, name: string, text: string): Promise<string> {
	const path = join(node.directory, name);
	await writeFile(path, text);
	return path;
}

function althing(node: FleetNode, ...command: string[]) {
	return runCli(["--data-dir", node.directory, ...command]);
}

async function propose(path: string, terms: { epsilon: number; name?: string }) {
	const { schema } = await a.call("train.outline", { path, label: "ill" });
	return a.call("train.propose", { path, schema, label: "ill", rounds: ROUNDS, ...terms });
}

function asked(node: FleetNode, request: string) {
	// A job leaves the inbox while the node judges it.
	return node.until("the request", () =>
		node.call("inbox.show", { request }).catch((error) => {
			if (error.code !== "inbox.not_found") throw error;
			return undefined;
		}),
	);
}

function trainingOn(node: FleetNode, dataset: string): Promise<string> {
	return node.until("the training", async () => {
		const { jobs } = await node.call("job.list", {});
		return jobs.find((job) => job.dataset === dataset && job.technique === "federated_learning")?.id;
	});
}

async function spentAt(node: FleetNode, dataset: string): Promise<number> {
	return (await node.call("budget.show", { dataset })).budgets[0]!.epsilonSpent!;
}

it("measures and trains after one approval each, across restarts, and only once", async () => {
	const ownFile = await written(a, "a.csv", patientsCsv({ seed: 1 }));
	const { measurement: job = "", dataset } = await propose(ownFile, { epsilon: 2 });
	const request = await asked(b, job);
	expect(request).toMatchObject({ needsFile: true, title: "ill" });
	expect(request.disclosure?.items.map(({ id }) => id)).toEqual(
		expect.arrayContaining(["open_schema", "model"]),
	);
	expect(JSON.stringify(request.spec)).toContain('["female","male"]');
	expect(JSON.stringify(request.spec)).not.toMatch(/"id"|a\.csv/);

	// Mistakes are told locally, and leave the request open.
	const text = patientsCsv({ seed: 2 });
	expect((await althing(b, "job", "approve", job)).stderr).toContain("--file FILE");
	const spelled = await written(b, "spelled.csv", text.replaceAll(",sick", ",ill"));
	await expect(b.call("job.file", { job, path: spelled })).rejects.toMatchObject({
		code: "data.unknown_label",
	});
	expect((await b.call("data.list", {})).datasets).toEqual([]);

	expect(await althing(b, "job", "approve", job, "--file", await written(b, "b.csv", text))).toMatchObject({
		code: 0,
	});
	await Promise.all([a.kill(), b.kill()]);
	await Promise.all([a.start(), b.start()]);
	await fleet.connected();
	const odd = patientsCsv({ seed: 3, pounds: true, letters: true, hasGaps: true });
	expect(
		await althing(c, "job", "approve", job, "--file", await written(c, "c.csv", odd), "--no-prompt"),
	).toMatchObject({
		code: 0,
	});

	const training = await trainingOn(c, dataset);
	const details = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(training)));
	expect(details.map(({ fileWarnings = [] }) => fileWarnings.length > 0)).toEqual([false, false, true]);
	expect(details[2]!.fileWarnings!.join("\n")).toMatch(/^(?=.*"weight")(?=.*"sex")/s);
	expect(details[0]!.finalEvaluation?.auc).toBeGreaterThan(0.75);

	// The acceptances state their budgets' limits in fields, which outlast the restarts.
	const measured = await a.call("job.show", { job });
	expect(measured.participants.map(({ reason }) => reason)).toEqual(
		fleet.nodes.map(() => expect.stringMatching(/budget of epsilon [\d.]+ at delta \S+$/)),
	);

	const shown = await Promise.all(fleet.nodes.map((node) => node.call("data.show", { name: dataset })));
	expect(shown[1]!.records).toEqual(shown[0]!.records);
	expect(shown[2]!.records).toEqual(shown[0]!.records);
	expect((await althing(c, "data", "show", dataset)).stdout).toMatch(/sex .*female, male/);
	for (const node of fleet.nodes) {
		expect(await spentAt(node, dataset)).toBeGreaterThan(1.8);
		expect(await spentAt(node, dataset)).toBeLessThanOrEqual(2);

		const { epsilon, cost } = await node.call("model.show", { job: training });
		expect(epsilon).toBe(2);
		expect(cost.parts.slice(0, 2)).toMatchObject([
			{ id: training },
			{ kind: "schema", id: job, epsilon: 0.5 },
		]);
		// The proposer has measured its own file too.
		expect(cost.parts).toHaveLength(node === a ? 3 : 2);
		expect(cost.notProtected).toContain("the column names");
	}

	const card = (await althing(c, "model", "show", training)).stdout;
	expect(card).toMatch(/ward.*east/);
	for (const text of [card, (await althing(c, "job", "show", job)).stdout])
		expect(text).not.toMatch(/#\d{4}/);

	// The same command finds the same run, and the same job again needs a person.
	expect(await propose(ownFile, { epsilon: 2 })).toMatchObject({ earlier: "same", training });
	expect(await propose(ownFile, { epsilon: 1 })).toMatchObject({ earlier: "measured", dataset });
	const { id: again } = await a.call("job.submit", { spec: details[0]!.spec });
	const { brief = [], warnings: repeatedWarnings } = await asked(b, again);
	expect(repeatedWarnings.join()).not.toContain("Your approval of the proposal");
	expect(brief.map(({ name }) => name)).toEqual(expect.arrayContaining(["Predicts", "From"]));
	expect(brief.find(({ name }) => name === "Cost")?.text).toContain("which is already paid");
	await a.call("job.abort", { job: again });

	// Another proposal finds the records' budget as it was left.
	const copy = await written(a, "copy.csv", patientsCsv({ seed: 1 }));
	const next = await propose(copy, { epsilon: 1, name: "next" });
	await asked(b, next.measurement!);
	await b.call("job.file", { job: next.measurement!, path: join(b.directory, "b.csv") });
	for (const node of [a, b]) expect(await spentAt(node, next.dataset)).toBeGreaterThan(1.8);
	await b.call("job.reject", { job: next.measurement! });
	await eventually(async () => expect((await b.call("data.list", {})).datasets).toHaveLength(1));
	await expect(
		propose(await written(a, "third.csv", patientsCsv({ seed: 1 })), { epsilon: 100 }),
	).rejects.toThrow("would be refused");
});

it("stops a proposer's file at a code for missing values, even if the schema is declared", async () => {
	const [header = "", ...rows] = patientsCsv({ seed: 9 }).split("\n");
	const weight = header.split(",").indexOf("weight");
	const coded = rows.map((row, at) => (at < 5 ? row.split(",").with(weight, "-99").join() : row));
	const path = await written(a, "coded.csv", [header, ...coded].join("\n"));
	const request = {
		path,
		schema: { ...buildSchema(COLUMNS), person: "id" } as never,
		label: "ill",
		epsilon: 2,
	};
	await expect(a.call("train.propose", request)).rejects.toThrow("--missing-values weight=-99");
});

it("protects persons, and lets a member correct its units before the training is paid for", async () => {
	const fileAt = (node: FleetNode, seed: number) =>
		written(node, "visits.csv", patientsCsv({ seed, rowsPerPerson: 2, pounds: node === c }));
	// A client of version 0.4.0 may have kept its outline.
	const schema = { ...buildSchema(COLUMNS), person: "id" } as never;
	const terms = { label: "ill", rounds: ROUNDS, epsilon: 2, name: "visits" };
	const proposed = await a.call("train.propose", { path: await fileAt(a, 4), schema, ...terms });
	const { measurement: job = "", dataset } = proposed;
	await Promise.all([asked(b, job), asked(c, job)]);
	await althing(b, "job", "approve", job, "--file", await fileAt(b, 5));
	const path = await fileAt(c, 6);
	await althing(c, "job", "approve", job, "--file", path, "--review", "--no-prompt");

	const training = await trainingOn(c, dataset);
	expect((await asked(c, training)).warnings.join("\n")).toMatch(/asked to review.*"weight"/s);
	expect(await spentAt(c, dataset)).toBeLessThan(0.8);
	const accepted = await b.untilJob(training, ({ decision }) => decision === "accepted");
	expect(accepted.promise).toMatchObject({ unit: "person" });

	const mapping = await written(c, "mapping.yaml", "weight: { factor: 0.4536 }\n");
	expect(await althing(c, "job", "approve", training, "--file", path, "--mapping", mapping)).toMatchObject({
		code: 0,
	});
	await c.untilJob(training, ({ round }) => round > 0);
	expect(await c.call("data.show", { name: dataset })).toMatchObject({
		mapping: { weight: { factor: 0.4536 } },
		bucketLabels: expect.arrayContaining([expect.objectContaining({ column: "ward", text: "east" })]),
	});
	await a.call("job.abort", { job: training });

	// A node's own names for hashed categories are on its screen, and in nothing that is shared.
	expect((await althing(c, "job", "show", job)).stdout).toMatch(/#\d{4} \(east/);
	const report = Buffer.from(
		(await c.call("job.report", { job, format: "html" })).base64,
		"base64",
	).toString();
	expect(report).toContain("is the hash of a category");
	expect(report).not.toMatch(/\beast\b/);

	// The measured dataset serves later jobs, and lends its schema to another file.
	const later = { data: dataset, label: "ill", epsilon: 1, federation: true, name: "later" };
	expect((await a.call("train.plan", later)).job).toMatchObject({ name: "later" });
	const other = await written(a, "other.csv", patientsCsv({ seed: 7, rows: 200, hasGaps: true }));
	expect(await althing(a, "data", "add", "other", other, "--schema", dataset)).toMatchObject({ code: 0 });
});
