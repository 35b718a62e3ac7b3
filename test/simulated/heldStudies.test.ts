/** Studies of which one analysis is flagged at one of four nodes. The other three would be enough to run a job. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { readClock, runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";
import { type ScriptedPostgres, scriptedPostgres } from "../node/data/scriptedPostgres.ts";
import { simulateClientSockets } from "../simulator/runtime/system/clientSockets.ts";

const number = { kind: "number", bounds: [0, 200] };
const description = { name: "patients", features: { scale: "unit", columns: { x: number, y: number } } };
const NAMES = ["University", "Clinic", "Hospital", "Registry"];
const PLAIN = { kind: "glm", formula: "y ~ x" };
/** The clinic has one patient with each of these values, and nobody else has any. */
const OUTLIERS = [101, 102, 103, 104, 106];
const OUTLIERS_OF_HOSPITAL = [105];
const HELD = { refused: { code: "study.held", nextStep: { method: "job.status" } } };
/** The registry keeps its records in a database. */
const rowsOfRegistry: string[][] = [];
let database: ScriptedPostgres;
let fleet: Fleet;
let author: FleetNode;
let clinic: FleetNode;
let hospital: FleetNode;
let registry: FleetNode;

async function althing({ directory }: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout + stderr;
}

async function addTable(rows: string[][]): Promise<void> {
	rowsOfRegistry.push(...rows);
	const columns = [
		["x", "integer"],
		["y", "integer"],
	] as const;
	database = await runOn(registry.directory, () =>
		scriptedPostgres({ password: "reads", table: { columns, rows: rowsOfRegistry } }),
	);

	const [credentials, schema] = [
		join(registry.directory, "reader.yaml"),
		join(registry.directory, "schema.json"),
	];
	await writeFile(credentials, "user: reader\npassword: reads\n", { mode: 0o600 });
	await writeFile(schema, JSON.stringify(description));
	const table = [`postgres://127.0.0.1:${database.port}/registry`, "--table", "patients"];
	await althing(
		registry,
		"data",
		"add",
		"patients",
		...table,
		"--credentials",
		credentials,
		"--description",
		schema,
	);
}

beforeAll(async () => {
	simulateClientSockets();
	fleet = await Fleet.start(4, (index) => ({
		organization: NAMES[index]!,
		policy: { autoApproveJobs: false, exactResultsPerYear: 5 },
	}));
	await fleet.found({ privacyFloor: { allowExactResults: true }, dataRequirements: { minimumRecords: 10 } });
	[author, clinic, hospital, registry] = [fleet.node(0), fleet.node(1), fleet.node(2), fleet.node(3)];
	for (const [site, node] of fleet.nodes.entries()) {
		const path = join(node.directory, "patients.csv");
		const outliers = node === clinic ? OUTLIERS : node === hospital ? OUTLIERS_OF_HOSPITAL : [];
		const xs = Array.from({ length: 100 }, (_, row) => outliers[row] ?? row);
		const rows = xs.map((x) => [x, (37 * x + site) % 89].map(String));
		await writeFile(path, ["x,y", ...rows].join("\n"));
		if (node === registry) await addTable(rows);
		else await node.call("data.add", { name: "patients", path, description, accept: true });
	}

	const until = new Date(readClock() + 30 * 86_400_000).toISOString().slice(0, 10);
	const terms = {
		purpose: "Trend",
		members: ["University"],
		dataset: "patients",
		columns: ["x", "y"],
		until,
	};
	for (const node of [clinic, hospital, registry])
		await node.call("approval.grant", { ...terms, techniques: ["study"], exactAnalyses: 10 });
	await clinic.call("approval.grant", {
		...terms,
		purpose: "Clinic only",
		techniques: ["study"],
		exactAnalyses: 2,
	});
});

afterAll(async () => {
	await fleet?.end();
	if (database !== undefined) await runOn(registry.directory, () => database.close());
});

function submit(name: string, outlier: number, purpose = "Trend"): Promise<string> {
	const analyses = [PLAIN, { ...PLAIN, where: `x <> ${outlier}` }, { kind: "glm", formula: "x ~ y" }];
	return submitAnalyses(name, analyses, purpose);
}

async function submitAnalyses(
	name: string,
	analyses: Record<string, string>[],
	purpose = "Trend",
): Promise<string> {
	const spec = {
		name,
		description: purpose,
		technique: "study",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
		analyses,
	};
	return (await author.call("job.submit", { spec })).id;
}

async function partResults(job: string) {
	await author.untilEvent(
		"job.held",
		(event) => event.job === job && /ready/.test(String(event.data.message)),
	);
	return author.call("job.show", { job });
}

const asked = (node: FleetNode, job: string) =>
	node.untilEvent("job.approval_wanted", (event) => event.job === job);
const rejected = (node: FleetNode, job: string) => node.untilJob(job, ({ state }) => state === "rejected");
const used = async (node: FleetNode) =>
	(await node.call("approval.list", {})).approvals.find(({ purpose }) => purpose === "Trend")!.used
		.exactAnalyses;

it.each(["rejected", "aborted"])(
	"accepts a study once the waiting one that flagged it is %s",
	async (end) => {
		const subgroup = await submitAnalyses(
			`subgroup-${end}`,
			[{ ...PLAIN, where: "x <> 101" }],
			"Another purpose",
		);
		await asked(clinic, subgroup);
		const job = await submitAnalyses(`whole-${end}`, [PLAIN], "Clinic only");
		await asked(clinic, job);

		await (end === "rejected"
			? clinic.call("job.reject", { job: subgroup })
			: author.call("job.abort", { job: subgroup }));
		await clinic.untilJob(job, ({ decision }) => decision === "accepted");

		for (const open of end === "rejected" ? [job, subgroup] : [job]) {
			await author.call("job.abort", { job: open });
			for (const node of fleet.nodes) await node.untilJob(open, ({ state }) => state !== "proposed");
		}
	},
);

it("gives the other analyses without a person, and keeps them if the officer rejects after a restart", async () => {
	const job = await submit("declined", 101);
	const shown = await partResults(job);
	expect(shown).toMatchObject({
		state: "proposed",
		held: { analyses: [1] },
		partialAnswer: { organizations: 4, analyses: [{ records: 400 }, HELD, { records: 400 }] },
	});
	expect(shown.answer).toBeUndefined();
	expect(JSON.stringify([shown, author.events])).not.toContain("of your records");
	expect(await althing(author, "job", "status", job)).toMatch(
		/held: +Analysis 2 waits for a privacy officer/,
	);
	expect(await althing(author, "job", "show", job)).toContain("Analysis 3: Linear regression");
	expect([await used(clinic), await used(hospital)]).toEqual([2, 3]);
	expect(atob((await author.call("job.report", { job, format: "csv" })).base64)).toContain("(Intercept)");
	const part = await author.call("job.show", { job: shown.held!.part! });
	await expect(author.call("job.submit", { spec: part.spec })).rejects.toThrow("Only the node sets partOf");

	await Promise.all([author, clinic].map((node) => node.stop().then(() => node.start())));
	expect(await althing(clinic, "inbox", job, "--wait", "120")).toContain(
		"Your decision applies only to analysis 2",
	);
	await clinic.call("job.reject", { job });

	// The other three must not repeat the first analysis without the clinic.
	for (const node of fleet.nodes) expect((await rejected(node, job)).history).toEqual([]);
	expect(await author.call("job.show", { job })).toMatchObject({
		held: { message: expect.stringContaining("produced no result") },
		partialAnswer: { analyses: [{ records: 400 }, HELD, { records: 400 }] },
	});
	await eventually(async () => expect(await used(hospital)).toBe(2));
});

it("lets an officer approve without the flagged analysis, and asks nobody twice", async () => {
	const job = await submit("by-hand", 102, "Another purpose");
	await asked(clinic, job);
	const request = await althing(clinic, "inbox", job, "--wait", "120");
	expect(request).toContain("add --without 2");
	expect(request).toContain("analysis 2 may use fewer of your records");
	for (const without of [[3], [0, 1, 2]])
		await expect(clinic.call("job.approve", { job, without })).rejects.toMatchObject({ code: "job.invalid" });
	expect(await althing(clinic, "job", "approve", job, "--without", "2")).toContain("Analysis 2 will not run");

	await clinic.stop();
	await clinic.start();
	expect(await althing(clinic, "inbox")).not.toContain("by-hand");
	for (const node of [hospital, registry])
		await asked(node, job).then(() => node.call("job.approve", { job }));

	const { held, partialAnswer } = await partResults(job);
	expect(partialAnswer).toMatchObject({ analyses: [{ records: 400 }, HELD, { records: 400 }] });
	expect((await rejected(author, job)).reason).toContain("approved without analysis 2");
	expect((await author.call("job.status", { job })).held?.message).toContain("Analysis 2 will not run");
	for (const node of [clinic, hospital]) {
		const filter = ["--type", "job.accepted", "--job", held!.part!];
		const log = (await althing(node, "audit", "tail", ...filter, "--json")).replace(/\s/g, "");
		expect(log).toContain('"by":"person"');
		expect(log).toContain('"analyses":[0,2]');
	}
});

it("gives the whole result under the study's id once the officer approves, as one of the year's exact results", async () => {
	const job = await submit("approved", 103);
	const { partialAnswer } = await partResults(job);
	await expect(clinic.call("job.approve", { job, without: [0] })).rejects.toThrow(
		"already includes analysis 1",
	);
	await clinic.call("job.approve", { job });

	const { answer, held, presentation } = await author.untilCompleted(job);
	expect(answer).toMatchObject({ analyses: (partialAnswer!.analyses as object[]).with(1, { records: 395 }) });
	expect(held).toBeUndefined();
	expect(presentation?.result).toMatchObject({
		sections: [{}, { shown: { records: null } }, {}],
	});
});

it("runs what one officer approves after another has declined an analysis, and counts it once", async () => {
	const usedBefore = await used(registry);
	const job = await submitAnalyses("two-officers", [
		PLAIN,
		{ ...PLAIN, where: "x <> 104" },
		{ ...PLAIN, where: "x <> 105" },
	]);
	const first = await partResults(job);
	expect(first.held?.analyses).toEqual([1, 2]);
	expect(await althing(clinic, "inbox", job, "--wait", "120")).toContain("add --without 2");
	expect(await althing(clinic, "job", "approve", job, "--without", "2")).toContain("Analysis 3 can run once");

	await Promise.all([author, clinic].map((node) => node.stop().then(() => node.start())));
	await hospital.call("job.approve", { job });

	await rejected(author, job);
	const last = (await author.call("job.status", { job })).held!.part!;
	await author.untilCompleted(last);
	expect(await author.call("job.show", { job })).toMatchObject({
		held: { analyses: [1], message: expect.stringContaining("Analysis 2 will not run") },
		partialAnswer: {
			analyses: (first.partialAnswer!.analyses as object[]).with(1, HELD).with(2, { records: 395 }),
		},
	});
	await eventually(async () => expect(await used(registry)).toBe(usedBefore + 2));
	const { jobs } = await author.call("job.list", {});
	expect(jobs.slice(0, 3)).toMatchObject([{ id: job }, { partOf: job }, { partOf: job }]);
});

it("ends a study before its first sum if a database has changed since its part", async () => {
	const job = await submit("changed", 106);
	await partResults(job);
	rowsOfRegistry[50]![1] = "1";
	await clinic.call("job.approve", { job });

	expect(await author.untilState(job, ["aborted", "completed"])).toMatchObject({
		reason: expect.stringContaining("the database has changed"),
		history: [],
	});
	expect((await author.call("job.show", { job })).partialAnswer).toBeDefined();
});
