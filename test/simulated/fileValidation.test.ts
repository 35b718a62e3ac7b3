/** From plain files: three members train, all four validate on later files, and the three train again on those. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { STUDY_RULES, STUDY_SETTINGS } from "../daemon/generatedStudies.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";
import { ROWS, type Row } from "../src/techniques/study/models/rotterdam.ts";

const COLUMNS = ["age", "size", "nodes", "pgr", "er", "death"];
const slice = (remainder: number) => ROWS.filter((_, row) => row % 7 === remainder);
const [VISITS, LATER] = [[0, 1, 2].map(slice), [3, 4, 5, 6].map(slice)];

let fleet: Fleet;
let [model, trainedOn] = ["", ""];
const seen = new Set<string>();

const locate = (name: string, at: number) => join(fleet.base, `${name}-${at}.csv`);
const attempt = (at: number, ...args: string[]) => runCli(["--data-dir", fleet.node(at).directory, ...args]);

async function answer(at: number, ...args: string[]) {
	const { code, stdout, stderr } = await attempt(at, ...args, "--json");
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

/** The second member calls the column `pgr` otherwise, which no suggestion finds. */
function write(name: string, at: number, rows: readonly Row[]): Promise<void> {
	const header = COLUMNS.map((column) => (at === 1 && column === "pgr" ? "receptor" : column));
	return writeFile(
		locate(name, at),
		[header, ...rows.map((row) => COLUMNS.map((one) => row[one]))].join("\n"),
	);
}

/** Runs a command at the first member, and lets each other one decide once the job waits for it. */
async function propose(args: string[], decide: (at: number, job: string) => Promise<unknown>) {
	const first = fleet.node(0);
	const running = answer(0, ...args);
	const findJob = async () => (await first.call("job.list", {})).jobs.find(({ id }) => !seen.has(id))?.id;
	const job: string = await Promise.race([first.until("the job", findJob), running]);
	seen.add(job);

	const isWaiting = (at: number) =>
		fleet.node(at).events.some((event) => event.type === "job.approval_wanted" && event.job === job);
	for (const [at, node] of fleet.nodes.entries()) {
		const { decision } = await node.untilJob(job, (one) => one.decision !== "pending" || isWaiting(at));
		if (decision === "pending") await (at === 0 ? node.call("job.approve", { job }) : decide(at, job));
	}
	return { ...(await running), job };
}

const approveWith = (name: string, at: number, job: string, ...flags: string[]) =>
	answer(at, "job", "approve", job, "--file", locate(name, at), ...flags);

async function untilFilesAreRemoved(): Promise<void> {
	for (const node of fleet.nodes) {
		const listFiles = async () =>
			(await node.call("data.list", {})).datasets.filter(({ name }) => name.startsWith("validation-"));
		await eventually(async () => expect(await listFiles()).toEqual([]));
	}
}

beforeAll(async () => {
	fleet = await Fleet.start(4, () => STUDY_SETTINGS);
	await fleet.found({
		privacyFloor: { ...STUDY_RULES.privacyFloor, techniques: ["none", "distributed_gaussian"] },
	});
	for (const [at, rows] of VISITS.entries()) await write("visits", at, rows);
	for (const [at, rows] of [...LATER, LATER.flat()].entries()) await write("later", at, rows);

	const output = ["--output", join(fleet.base, "model")];
	const train = [
		"train",
		locate("visits", 0),
		"--label",
		"death",
		"--exact",
		"--federation",
		"--yes",
		...output,
	];
	({ job: model } = await propose(train, (at, job) => {
		if (at === 3) return answer(at, "job", "reject", job);
		return approveWith(
			"visits",
			at,
			job,
			"--accept-mapping",
			...(at === 1 ? ["--answer", "column:pgr=receptor"] : []),
		);
	}));
	trainedOn = (await fleet.node(0).call("job.show", { job: model })).dataset!;
});

afterAll(() => fleet?.end());

const validate = (data: string, ...flags: string[]) => [
	"model",
	"evaluate",
	model,
	"--federation",
	"--data",
	data,
	...flags,
];

async function expectPooled(found: { records: number; measures: Record<string, { value: number }> }) {
	const { records, measures } = await answer(0, "model", "evaluate", model, "--data", locate("later", 4));
	expect(found.records).toBe(records);
	expect(found.measures.brier!.value).toBeCloseTo(measures.brier.value, 6);
	expect(found.measures.auc!.value).toBeCloseTo(measures.auc.value, 2);
}

it("validates on each member's file, through its mapping, also where the model was not trained", async () => {
	await writeFile(locate("wrong", 0), "age,ward\n50,east\n");
	const wrong = fleet
		.node(0)
		.call("model.proposeValidation", { job: model, exact: true, file: { path: locate("wrong", 0) } });
	await expect(wrong).rejects.toMatchObject({ code: "data.wrong_columns" });

	const found = await propose(validate(locate("later", 0), "--exact"), async (at, job) => {
		const request = await fleet.node(at).call("inbox.show", { request: job });
		expect(request).toMatchObject({
			needsFile: true,
			summary: expect.stringMatching(/^validation on a file/),
		});
		expect(request.trial).toBeUndefined();
		await expect(fleet.node(at).call("job.approve", { job })).rejects.toMatchObject({
			code: "job.needs_file",
		});
		const shown = await attempt(at, "job", "approve", job, "--file", locate("later", at));
		expect(shown.code, shown.stderr).toBe(0);
		expect(shown.stderr.includes(`through the mapping of dataset ${trainedOn}`)).toBe(at === 1);
	});
	await expectPooled(found);
	await untilFilesAreRemoved();
});

it("validates on a dataset that a member without the schema registers as it is told", async () => {
	const refused = await attempt(
		0,
		"model",
		"evaluate",
		"--score-column",
		"nodes",
		"--federation",
		"--exact",
		"--data",
		locate("later", 0),
	);
	expect(refused.stderr).toMatch(/data publish NAME --accept.*data add NAME FILE --schema-from/s);

	await writeFile(locate("mapping", 1), "pgr: { column: receptor }");
	for (const at of [0, 1, 2])
		await answer(
			at,
			"data",
			"add",
			"later",
			locate("later", at),
			"--schema",
			trainedOn,
			...(at === 1 ? ["--mapping", locate("mapping", 1)] : []),
		);
	await answer(0, "data", "publish", "later", "--accept");
	const { organization } = (await fleet.node(0).call("federation.show", {})).members.find(
		({ peer }) => peer === fleet.node(0).peer,
	)!;
	await answer(3, "data", "add", "later", locate("later", 3), "--schema-from", organization, "--wait", "60");

	await expectPooled(
		await propose(validate("later", "--exact"), (at, job) => fleet.node(at).call("job.approve", { job })),
	);
	for (const at of [0, 1, 2, 3]) await fleet.node(at).call("data.remove", { name: "later" });
});

it("trains again on the validated files, which keep what they have spent", async () => {
	const noised = validate(locate("later", 0), "--epsilon", "4", "--delta", "1e-7");
	const { job, records } = await propose(noised, (at, id) => approveWith("later", at, id));
	expect(records / LATER.flat().length).toBeCloseTo(1, 0);
	await untilFilesAreRemoved();
	const { dataset } = await fleet.node(0).call("job.show", { job });
	const [validated] = (await answer(2, "budget", "show", dataset!)).budgets;
	expect(validated.epsilonSpent).toBeGreaterThan(3);

	// The members' policy accepts a repeated training at once, so they deliver their files first.
	for (const at of [1, 2]) await answer(at, "data", "extend", trainedOn, locate("later", at));
	const again = ["train", "--again", trainedOn, locate("later", 0), "--output", join(fleet.base, "second")];
	await propose(again, (at, id) => fleet.node(at).call("job.approve", { job: id }));
	for (const at of [0, 1, 2]) {
		const { deliveries } = await fleet.node(at).call("data.show", { name: trainedOn });
		expect(deliveries).toMatchObject([
			{ epsilonSpent: 0 },
			{ epsilonSpent: expect.closeTo(validated.epsilonSpent, 1) },
		]);
	}
	expect(await answer(2, "budget", "audit")).toMatchObject({ differences: [] });
	// Two trainings, and two validations without noise.
	expect((await answer(2, "budget", "show", trainedOn)).budgets).toMatchObject([{ exactResults: 4 }]);
});
