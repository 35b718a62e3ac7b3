/** `train_model` of both SDKs, at three nodes of which only the first approves by itself. */
import { execFile, spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { addDataset } from "../../node/rpc/addDataset.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SDK = join(import.meta.dirname, "../../sdk");
const HAS_PANDAS =
	spawnSync("python3", ["-c", "import pandas"], {
		env: { ...process.env, PYTHONPATH: process.env.ALTHING_PYTHON_PACKAGES },
	}).status === 0;
const HAS_R = spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('httr2'))"]).status === 0;
const run = promisify(execFile);
const SCHEMA = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
};
const ALONE = { data: "visits", epsilon: 2 };

let fleet: Fleet;
let node: FleetNode;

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
	const path = await written("visits.csv", table("age,ill", 20));
	for (const { client } of fleet.nodes)
		await addDataset(client, { name: "visits", path, description: SCHEMA });
});

afterAll(() => fleet?.end());

const cli = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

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

it.skipIf(!HAS_PANDAS)("Python trains by the plan of the CLI", async () => {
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

it.skipIf(!HAS_R)("R trains by the plan of the CLI", async () => {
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
