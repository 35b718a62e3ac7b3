/** One plan for every client, and the RPC behind it, at three nodes of which only the first approves by itself. */
import { execFile, spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { addDataset } from "../../node/rpc/addDataset.ts";
import { createRpcClient } from "../../node/rpc/client.ts";
import { MAX_FILE_RUNS } from "../../node/training/fileRuns.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { trainingPlanHash } from "../../src/techniques/training/job/openTraining.ts";
import { defaultPlan } from "../../testnet/rehearsal/ownJob.ts";
import { formOf } from "../../web/pages/newJob/form.ts";
import { runCli } from "../node/cli/cli.ts";
import { surroundingsOf } from "../web/jobForm.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

const SDK = join(import.meta.dirname, "../../sdk");
const HAS_PANDAS =
	spawnSync("python3", ["-c", "import pandas"], {
		env: { ...process.env, PYTHONPATH: process.env.ALTHING_PYTHON_PACKAGES },
	}).status === 0;
const HAS_R = spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('httr2'))"]).status === 0;
const run = promisify(execFile);
const TEST = { timeout: 240_000 };
const SCHEMA = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};
const ALONE = { data: "visits", epsilon: 2 };

let fleet: Fleet;
let node: FleetNode;
let path = "";

async function written(name: string, text: string): Promise<string> {
	await writeFile(join(fleet.base, name), text);
	return join(fleet.base, name);
}

function table(header: string, shift: number): string {
	const rows = Array.from({ length: 400 }, (_, i) => `${shift + i / 7},${i > 200 ? "yes" : "no"}\n`);
	return `${header}\n${rows.join("")}`;
}

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		policy: { autoApproveJobs: index === 0, maximumParameters: 2000 },
	}));
	node = fleet.node(0);
	await fleet.found();
	path = await written("visits.csv", table("age,ill", 20));
	for (const { client } of fleet.nodes)
		await addDataset(client, { name: "visits", path, description: SCHEMA });
}, TEST.timeout);

afterAll(() => fleet?.end());

const cli = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);
const signedHash = async (job: string) => trainingPlanHash((await node.call("job.show", { job })).spec);

async function clientOf(role: "admin" | "data_scientist", name: string) {
	const { token } = await node.call("token.create", { name, role });
	return createRpcClient({ endpoint: { socketPath: join(node.directory, "rpc.sock") }, token });
}

describe("one plan hash", () => {
	it("comes from the CLI, the testnet, the dashboard and a job file", TEST, async () => {
		const { hash } = await node.call("train.plan", { ...ALONE, federation: true });
		const line = `Plan: ${hash.slice(0, 12)}`;

		const command = cli(
			"train",
			"--data",
			"visits",
			"--federation",
			"--epsilon",
			"2",
			"--output",
			join(fleet.base, "none"),
		);
		const job = await node.until("a proposal", async () => (await node.call("job.list", {})).jobs[0]?.id);
		await node.call("job.abort", { job });
		expect((await command).stderr).toContain(line);
		expect(await signedHash(job)).toBe(hash);

		expect((await defaultPlan(node.client, "visits", { epsilon: 2 })).hash).toBe(hash);

		const form = formOf(surroundingsOf(datasetSchemaShape.parse(SCHEMA)), { "privacy.epsilon": "2" });
		expect((await node.call("job.check", { file: form.file })).plan?.hash).toBe(hash);

		const file = await written("job.yaml", "data: { set: visits }\nprivacy: { epsilon: 2 }\n");
		expect((await cli("job", "check", file)).stdout).toContain(line);
		const submitted = JSON.parse((await cli("--json", "job", "submit", file)).stdout);
		expect([submitted.plan.hash, await signedHash(submitted.id)]).toEqual([hash, hash]);
		await node.call("job.abort", { job: submitted.id });
	});

	it(
		"comes from a file and from its dataset, and the ledger counts nearly all of epsilon",
		TEST,
		async () => {
			const { hash, cost } = await node.call("train.plan", ALONE);
			// Without the dataset's schema, the command would estimate its own, which is another plan.
			const schema = await written("visits.json", JSON.stringify(SCHEMA));
			const terms = ["--schema", schema, "--label", "ill", "--epsilon", "2"];
			const args = ["train", path, ...terms, "--output", join(fleet.base, "model")];
			const { planHash, budget, detail } = JSON.parse((await cli("--json", ...args)).stdout);

			expect(planHash, detail).toBe(hash);
			expect(budget.spent).toBeCloseTo(cost.ledgerEpsilon, 2);
			expect(budget.spent).toBeGreaterThan(1.95);
			expect(budget.spent).toBeLessThanOrEqual(2);
		},
	);

	/** Runs a script that prints the hashes for the federation and for a data frame, and then how it was refused. */
	async function expectHashesFrom(name: string, shift: number, command: string, args: readonly string[]) {
		const source = await written(`${name}-source.csv`, table("age,ill", shift));
		const env = {
			...process.env,
			ALTHING_DATA_DIR: node.directory,
			SOURCE: source,
			PYTHONDONTWRITEBYTECODE: "1",
		};
		const PYTHONPATH = [join(SDK, "python/src"), process.env.ALTHING_PYTHON_PACKAGES].join(":");
		const { stdout } = await run(command, args, { env: { ...env, PYTHONPATH }, cwd: fleet.base });

		const { path: file } = await node.call("data.show", { name });
		const declared = ["--bounds", "age=0,110", "--categories", 'ill="no","yes","a, ""b"""'];
		const flags = [
			"--label",
			"ill",
			"--epsilon",
			"2",
			...declared,
			"--output",
			join(fleet.base, `${name}-model`),
		];
		expect(stdout.trim().split("\n").at(-1)!.trim().split(" ")).toEqual([
			(await node.call("train.plan", { ...ALONE, federation: true })).hash,
			JSON.parse((await cli("--json", "train", file!, ...flags)).stdout).planHash,
			"usage.invalid",
		]);
		const { schema } = await node.call("train.plan", { data: name, epsilon: 2 });
		expect(schema).toMatchObject({ label: { classes: ['a, "b"', "no", "yes"] } });
	}

	it.skipIf(!HAS_PANDAS)("comes from Python", { ...TEST, tags: "python" }, async () => {
		const script = `
import functools, os, unittest, pandas, althing_node as althing
node = althing.connect()
shared = althing.train_model(node, "visits", epsilon=2, federation=True, wait=False)
node.job.abort(job=shared["job"])
frame = pandas.read_csv(os.environ["SOURCE"])
asked = dict(file="python.csv", label="ill", epsilon=2, bounds={"age": (0, 110)}, categories={"ill": ["no", "yes", 'a, "b"']})
own = althing.train_model(node, frame, **asked)
assert own["model"]["epsilon"] == 2
unclear = frame.assign(age=frame.age + 0.03, patient_id=frame.index, person_id=frame.index, ill=frame.ill.map({"no": "east", "yes": "far west"}))
answer = functools.partial(althing.train_model, node, unclear, **{**asked, "file": "unclear.csv", "categories": {"ill": ["east", "far west"]}, "rounds": 2})
refused = functools.partial(unittest.TestCase().assertRaisesRegex, althing.AlthingError)
with refused('pass person="patient_id". To protect single rows, pass person=False.'):
    answer()
with refused('Add event="east" or event="far west".'):
    answer(person="patient_id", ignore="person_id")
assert answer(person="patient_id", ignore="person_id", event="east")["plan"]["schema"]["label"]["classes"][1] == "east"
try:
    althing.train_model(node, frame.head(300), **asked)
except althing.AlthingError as error:
    print(shared["plan"]["hash"], own["plan"]["hash"], error.code)`;
		await expectHashesFrom("python", 3.1, "python3", ["-c", script]);
	});

	it.skipIf(!HAS_R)("comes from R", { ...TEST, tags: "r" }, async () => {
		const flags = ["--no-docs", "--no-test-load", "--no-byte-compile", `--library=${fleet.base}`];
		await run("R", ["CMD", "INSTALL", ...flags, join(SDK, "r")]);
		const script = `
library(althing, lib.loc = ".")
node <- althing_connect()
shared <- althing_train_model(node, "visits", epsilon = 2, federation = TRUE, wait = FALSE)
node$job$abort(job = shared$job)
frame <- read.csv(Sys.getenv("SOURCE"))
train <- function(frame) althing_train_model(node, frame, file = "r.csv", label = "ill", epsilon = 2,
  bounds = list(age = c(0, 110)), categories = list(ill = c("no", "yes", 'a, "b"')))
own <- train(frame)
stopifnot(own$model$epsilon == 2)
unclear <- transform(frame, age = age + 0.03, patient_id = paste0("r", seq_along(ill)), person_id = paste0("s", seq_along(ill)), ill = ifelse(ill == "no", "east", "far west"))
answer <- function(...) tryCatch(althing_train_model(node, unclear, file = "r-unclear.csv", label = "ill", epsilon = 2,
  rounds = 2, bounds = list(age = c(0, 110)), categories = list(ill = c("east", "far west")), ...),
  data.choose_unit = conditionMessage, train.unclear_event = conditionMessage)
stopifnot(grepl('pass person = "patient_id". To protect single rows, pass person = FALSE.', answer()),
  grepl('Add event = "east" or event = "far west".', answer(person = "patient_id", ignore = "person_id")),
  answer(person = "patient_id", ignore = "person_id", event = "east")$plan$schema$label$classes[[2]] == "east")
cat(shared$plan$hash, own$plan$hash, tryCatch(train(head(frame, 300)), althing_error = function(error) error$code))`;
		await expectHashesFrom("r", 7.3, "Rscript", [await written("train.R", script)]);
	});
});

it("keeps the epsilon and the settings of a job that names its model", TEST, async () => {
	const spec = { data: { set: "visits" }, model: { kind: "additive" }, privacy: { epsilon: 2 } };
	const { plan, cost } = await node.call("job.check", { file: JSON.stringify(spec) });
	expect([plan, cost?.promise?.epsilon]).toEqual([undefined, 2]);
});

it("plans a linear model where the policy refuses the additive one", TEST, async () => {
	const names = Array.from({ length: 30 }, (_, i) => `x${i}`);
	const rows = Array.from({ length: 100 }, (_, row) => [
		...names.map((_, i) => ((row + 7) ** 2 * (i + 3)) % 101),
		row % 2 ? "yes" : "no",
	]);
	const columns = Object.fromEntries(names.map((name) => [name, SCHEMA.features.columns.age]));
	const description = { ...SCHEMA, name: "wide", features: { scale: "symmetric", columns } };
	const wide = await written("wide.csv", [[...names, "ill"], ...rows].join("\n"));
	await addDataset(node.client, {
		name: "wide",
		path: wide,
		description,
		budgetOf: "wide",
		reason: "other people",
	});

	const asked = { data: "wide", epsilon: 2 };
	expect((await node.call("train.plan", asked)).model).toEqual({
		kind: "softmax_regression",
		reason: "an additive model would be refused",
	});
	await expect(node.call("train.plan", { ...asked, model: "additive" })).rejects.toMatchObject({
		code: "policy.model_size",
	});
});

it.each([
	["data.not_found", { data: "absent" }],
	["policy.epsilon", { epsilon: 12 }],
	["train.epsilon_too_small", { epsilon: 0.001 }],
	["data.bad_derivation", { label: "nobody" }],
	["usage.invalid", { rowsPerPerson: 2 }],
	["usage.invalid", { waitFor: "all" }],
	["usage.invalid", { hidden: 4, model: "additive" }],
	["model.wrong_format", { format: "xgboost", model: "additive" }],
	["model.wrong_format", { format: "tfjs", time: "days", event: "ill" }],
] as const)("refuses a plan with %s for %j", TEST, async (code, asked) => {
	await expect(node.call("train.plan", { ...ALONE, ...asked })).rejects.toMatchObject({ code });
});

it("lets a data scientist train on a dataset, but never name a path", TEST, async () => {
	const scientist = await clientOf("data_scientist", "ann");
	for (const named of [path, join(fleet.base, "absent.csv")])
		await expect(
			scientist.call("train.start", { file: { path: named }, label: "ill", epsilon: 1 }),
		).rejects.toMatchObject({
			code: "rpc.forbidden",
		});

	const { started } = await scientist.call("train.start", { ...ALONE, federation: true });
	expect(started!.plan.hash).toBe(await signedHash(started!.job));
	await node.call("job.abort", { job: started!.job });
});

describe("a training on a file", () => {
	const declared = { bounds: ["age=0,110"], categories: ["ill=no,yes"] };

	it("announces its charge, and spends nothing if it is cancelled there", TEST, async () => {
		const file = { path: await written("other.csv", table("age,ill", 31.5)), ...declared };
		const other = await clientOf("admin", "bob");
		const kinds: string[] = [];

		let { paused } = await node.call("train.start", { file, label: "ill", epsilon: 1, stepwise: true });
		const { run } = paused!;
		await expect(other.call("train.continue", { run, answer: "yes" })).rejects.toMatchObject({
			code: "train.not_found",
		});
		while (paused!.step.kind !== "charge") {
			kinds.push(paused!.step.kind);
			({ paused } = await node.call("train.continue", { run, answer: "yes" }));
		}

		expect(kinds).toEqual(["reading", "format", "grounds"]);
		const cancel = () => node.call("train.continue", { run, answer: "cancel" });
		await expect(cancel()).rejects.toMatchObject({ code: "train.cancelled", facts: { epsilonSpent: 0 } });
		await expect(cancel()).rejects.toMatchObject({ code: "train.not_found" });
		expect((await node.call("budget.show", { dataset: "other" })).budgets[0]!.epsilonSpent).toBe(0);
	});

	it("takes no line that could be a record for the header, unless someone says so", TEST, async () => {
		const file = { path: await written("doubtful.csv", table("age,yes", 44.25)) };
		await expect(node.call("train.start", { file, label: "yes", epsilon: 1 })).rejects.toMatchObject({
			code: "data.no_header",
			facts: { epsilonSpent: 0 },
		});
	});

	it("is refused while too many wait", TEST, async () => {
		const request = { file: { path }, label: "ill", epsilon: 1, stepwise: true };
		const runs: string[] = [];
		while (runs.length < MAX_FILE_RUNS) runs.push((await node.call("train.start", request)).paused!.run);

		await expect(node.call("train.start", request)).rejects.toMatchObject({ code: "train.busy" });
		for (const run of runs)
			await node.call("train.continue", { run, answer: "cancel" }).catch(() => undefined);
	});
});

it("never takes over the name given to a local training", TEST, async () => {
	const wards = await written("wards.csv", table("age,ill", 31));
	await addDataset(node.client, { name: "wards", path: wards, description: SCHEMA });
	const startNamed = async (name: string) => {
		const { job } = (await node.call("train.start", { data: "wards", epsilon: 1, name })).started!;
		await node.untilCompleted(job);
	};

	await startNamed("visits");
	const plan = async (flags = {}) =>
		(await node.call("train.plan", { ...ALONE, federation: true, ...flags })).job;
	expect((await plan()).name).toBe("visits-federated");
	expect((await plan({ name: "visits" })).name).toBe("visits");

	await startNamed("relapse");
	const file = {
		path: await written("relapses.csv", table("age,relapse", 32)),
		bounds: ["age=0,110"],
		categories: ["relapse=no,yes"],
	};
	const { proposed } = await node.call("train.start", {
		file,
		label: "relapse",
		epsilon: 2,
		federation: true,
	});
	expect(proposed!.name).toBe("relapse-federated");
	await node.call("job.abort", { job: proposed!.measurement! });
});
