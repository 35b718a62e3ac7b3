/** Mistakes in training with the user's own Python script. Each case has its own node. */
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { describe, onTestFinished } from "vitest";
import { quoteForShell } from "#src/shell.ts";
import { killNodesIn } from "../../backgroundNodes.ts";
import { digitsSlice, Fleet, type NodeSettings } from "../../daemon/fleet.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { Shell } from "../../daemon/remedies/shell.ts";
import { findPython } from "../../python.ts";

const PYTHON = findPython();
const PACKAGES = [
	join(import.meta.dirname, "../../../sdk/python/src"),
	process.env.ALTHING_PYTHON_PACKAGES ?? [],
].flat();
const PYTHONPATH = PACKAGES.join(delimiter);
const SCRIPT = readFileSync(
	join(import.meta.dirname, "../../daemon/fixtures/digits-trainer/train.py"),
	"utf8",
).replace("sys.argv[1]", '__import__("os").environ["ALTHING_RECORDS"]');
const JOB = `name: own
technique: differential_privacy
data: { set: digits }
model: { kind: trainer, name: digits-trainer }
training: { rounds: 2 }
privacy: { epsilon: 1 }
`;

const ADD_TRAINER = "althing trainer add digits-trainer code";
const RUN_SCRIPT = `${quoteForShell(PYTHON.program)} code/train.py`;
const START_SCRIPT: Step = (shell) => void shell.start(RUN_SCRIPT);
const AWAIT_SCRIPT = "until althing trainer check digits-trainer; do :; done";
/** It waits until the script has attached. */
const ADD_DATASET = "althing data add digits trainer://digits-trainer";
const SUBMIT = "althing job submit job.yaml --wait";
const SEND = `${SUBMIT} --code code`;
const TRAINED = "althing model show own";
const EDIT_SCRIPT = "echo '# edited' >> code/train.py";
/** Submits the code for the first time, and approves the request that this makes. */
const APPROVE_CODE = `$(${SEND} 2>&1 | grep -o 'althing trainer approve [0-9a-f]*')`;

const ATTACHED: readonly Case[] = [
	{
		name: "a script whose trainer was not added",
		mistake: RUN_SCRIPT,
		code: "AlthingError",
		remedy: (message) => [
			message.findCommand("trainer add", { FOLDER: "code" }),
			START_SCRIPT,
			ADD_DATASET,
			SUBMIT,
		],
	},
	{
		name: "a misspelled trainer",
		before: [ADD_TRAINER, START_SCRIPT],
		mistake: "althing data add digits trainer://digits",
		code: "trainer.not_found",
		remedy: (message) => [`${message.findCommand("trainer ls")} | grep digits-trainer`, ADD_DATASET, SUBMIT],
	},
	{
		name: "a job before the script was started",
		before: [ADD_TRAINER],
		mistake: SUBMIT,
		code: "trainer.away",
		remedy: (message) => [START_SCRIPT, ADD_DATASET, message.line],
	},
	{
		name: "a job before the dataset was registered",
		before: [ADD_TRAINER, START_SCRIPT, AWAIT_SCRIPT],
		mistake: SUBMIT,
		code: "job.unknown_data",
		remedy: (message) => [
			`echo '{ name: digits, label: { kind: none }, features: { heldBy: trainer } }' > schema.yaml`,
			message.findCommand("data add", { FILE: "trainer://digits-trainer", SCHEMA: "schema.yaml" }),
			message.line,
		],
	},
	{
		name: "adding a script again after an edit",
		before: [ADD_TRAINER, EDIT_SCRIPT],
		mistake: ADD_TRAINER,
		code: "trainer.exists",
		remedy: (message) => [
			"althing trainer rm digits-trainer",
			message.line,
			START_SCRIPT,
			ADD_DATASET,
			SUBMIT,
		],
	},
	{
		name: "running a script that was edited after a job",
		before: [ADD_TRAINER, START_SCRIPT, ADD_DATASET, SUBMIT, EDIT_SCRIPT],
		mistake: RUN_SCRIPT,
		code: "AlthingError",
		remedy: () => ["althing trainer rm digits-trainer", ADD_TRAINER, START_SCRIPT, AWAIT_SCRIPT, SUBMIT],
	},
	{
		name: "althing train on a trainer's dataset",
		before: [ADD_TRAINER, START_SCRIPT, ADD_DATASET],
		mistake: "althing train --data digits --epsilon 1",
		code: "usage.invalid",
		remedy: (message) => [`${message.findCommand("job submit", { FILE: "job.yaml" })} --wait`],
	},
	{
		name: "predicting with a trainer's model",
		before: [ADD_TRAINER, START_SCRIPT, ADD_DATASET, SUBMIT],
		mistake: 'althing model predict own "$ALTHING_RECORDS"',
		code: "model.cannot_predict",
		remedy: (message) => [message.findCommand("model export", { FOLDER: "model" })],
		check: "test -s model/model.safetensors",
	},
	{
		name: "exporting a trainer's model as ONNX",
		before: [ADD_TRAINER, START_SCRIPT, ADD_DATASET, SUBMIT],
		mistake: "althing model export own --output model --format onnx",
		code: "learning.computed_elsewhere",
		remedy: (message) => [message.addFlag("--format", message.match(/(?<=--format )\w+/))],
		check: "test -s model/model.safetensors",
	},
];

const SENT: readonly Case[] = [
	{
		name: "a node that takes no code for this trainer",
		before: [
			`sed -i s/digits-trainer:/other:/ "$ALTHING_DATA_DIR/node.yaml"`,
			"althing stop; althing start --detach",
		],
		mistake: SEND,
		code: "policy.bundles",
		remedy: (message) => [
			(shell) =>
				shell.setKey(
					join(shell.variables.ALTHING_DATA_DIR!, "node.yaml"),
					`${message.find("bundles.records")}.digits-trainer`,
					shell.variables.ALTHING_RECORDS,
				),
			message.findCommand("stop"),
			message.findCommand("start"),
			APPROVE_CODE,
			ADD_DATASET,
			message.line,
		],
	},
	{
		name: "code that nobody has approved",
		mistake: SEND,
		code: "trainer.needs_approval",
		remedy: (message) => [
			message.findCommand("inbox"),
			message.findCommand("trainer approve"),
			ADD_DATASET,
			message.line,
		],
	},
	{
		name: "a table in the code's folder",
		before: ['head -n 20 "$ALTHING_RECORDS" > code/public.csv'],
		mistake: SEND,
		code: "trainer.bad_bundle",
		remedy: (message) => {
			const line = `${message.line} ${message.match(/--include \S+\.csv/)}`;
			return [APPROVE_CODE.replace(SEND, line), ADD_DATASET, line];
		},
	},
	{
		name: "an argument that the code does not declare",
		before: [(shell) => shell.setKey("job.yaml", "model.arguments", { lr: 0.1 })],
		mistake: SEND,
		code: "trainer.bad_argument",
		remedy: (message) => [
			(shell) => shell.write(`code/${message.find("althing.yaml")}`, message.match(/arguments: \{[^`]+/)),
			APPROVE_CODE,
			ADD_DATASET,
			message.line,
		],
	},
];

async function startNode(takesCode: boolean): Promise<Shell> {
	const fleet = await Fleet.empty();
	onTestFinished(async () => {
		// A remedy may have restarted the node in the background.
		killNodesIn(fleet.base);
		await fleet.end();
	});
	const records = join(fleet.base, "digits.csv");
	const bundles: NodeSettings["bundles"] = {
		records: { "digits-trainer": records },
		python: PYTHON.program,
		readOnly: PACKAGES,
		environment: { PYTHONPATH, OMP_NUM_THREADS: 1 },
	};
	const node = await fleet.add({ bundles: takesCode ? bundles : undefined });

	const shell = new Shell({
		ALTHING_DATA_DIR: node.directory,
		ALTHING_PASSPHRASE: fleet.passphrase,
		ALTHING_RECORDS: records,
		PYTHONPATH,
	});
	shell.write(records, digitsSlice(0, 4), 0o644);
	shell.write("code/train.py", SCRIPT);
	shell.write("job.yaml", JOB);
	await node.start();
	return shell;
}

const withCheck = (cases: readonly Case[]) => cases.map((one) => ({ check: TRAINED, ...one }));

describe.skipIf(!PYTHON.hasNumpy)("a script that the user runs", () =>
	followRemedies(withCheck(ATTACHED), () => startNode(false)),
);

describe.skipIf(!PYTHON.hasNumpy)("code that is sent with a job", () =>
	followRemedies(withCheck(SENT), () => startNode(true)),
);
