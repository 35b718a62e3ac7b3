/** Mistakes in a folder of training code, in managing its trainer, and in `testnet --trainer`. */
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, onTestFinished } from "vitest";
import { quoteForShell } from "#src/shell.ts";
import { killNodesIn } from "../../backgroundNodes.ts";
import { digitsSlice, Fleet, type FleetNode, type NodeSettings } from "../../daemon/fleet.ts";
import { Message } from "../../daemon/remedies/message.ts";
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

const RUN_PYTHON = quoteForShell(PYTHON.program);
const ADD_TRAINER = "althing trainer add digits-trainer code";
const START_SCRIPT: Step = (shell) => void shell.start(`${RUN_PYTHON} code/train.py`);
const ADD_DATASET = "althing data add digits trainer://digits-trainer";
const SUBMIT = "althing job submit job.yaml --wait";
const SEND = `${SUBMIT} --code code`;
const GRANT = "althing trainer grant digits-trainer --dataset digits --output credentials.json";

/** Succeeds only if the node takes the code for review. It approves that code. */
const approveCode = (line: string) =>
	`${line} > sent.txt 2>&1 || true; cat sent.txt; approve=$(grep -o 'althing trainer approve [0-9a-f]*' sent.txt); $approve`;

/** A mistake in the folder, and the shell command or job file's key that corrects it. */
function buildSent(
	name: string,
	spoil: Step,
	correct: (message: Message) => Step,
	code = "trainer.bad_bundle",
): Case {
	return {
		name,
		before: [spoil],
		mistake: SEND,
		code,
		remedy: (message) => [correct(message), approveCode(SEND)],
	};
}

const SENT: readonly Case[] = [
	buildSent(
		"a script with another name",
		"mv code/train.py code/fit.py",
		(message) => `mv code/fit.py code/${message.find("train.py")}`,
	),
	buildSent(
		"a link in the folder",
		"touch shared.py; ln -s ../shared.py code/shared.py",
		(message) => `rm code/${message.find("shared.py")}; cp shared.py code`,
	),
	buildSent(
		"records that Git does not ignore",
		'head -n 20 "$ALTHING_RECORDS" > code/records.csv',
		(message) => `echo records.csv > code/${message.find(".gitignore")}`,
	),
	buildSent(
		"a large file",
		"yes '# weights' | head -n 60000 > code/weights.py",
		() => "mv code/weights.py .",
	),
	buildSent(
		"a binary file",
		"printf '\\377\\330' > code/logo.ico",
		(message) => `rm code/${message.find("logo.ico")}`,
	),
	buildSent(
		"a space in a file's name",
		"touch 'code/my model.py'",
		() => "mv 'code/my model.py' code/my_model.py",
	),
	buildSent(
		"a declared encoding",
		"echo '# coding: latin-1' > code/old.py",
		(message) => `sed -i 1d code/${message.find("old.py")}`,
	),
	buildSent(
		"a package that is not installed",
		"echo not-installed-here > code/requirements.txt",
		(message) => `sed -i /${message.find("not-installed-here")}/d code/requirements.txt`,
		"trainer.unmet_requirements",
	),
	buildSent(
		"an argument outside its declared range",
		(shell) => {
			shell.write("code/althing.yaml", "arguments: { lr: { min: 0, max: 1 } }");
			shell.setKey("job.yaml", "model.arguments.lr", 2);
		},
		(message) => (shell) => shell.setKey("job.yaml", message.find("model.arguments.lr"), 1),
		"trainer.bad_argument",
	),
	buildSent(
		"code for a built-in model",
		(shell) => shell.setKey("job.yaml", "model", { kind: "softmax_regression" }),
		(message) => (shell) =>
			shell.write(
				"job.yaml",
				JOB.replace(/(?<=model: ).*/, message.match(/\{ kind: .*?\}/).replace("NAME", "digits-trainer")),
			),
		"job.invalid",
	),
	{
		name: "a script that Git ignores",
		before: ["echo '*.py' > code/.gitignore"],
		mistake: SEND,
		code: "trainer.bad_bundle",
		remedy: (message) => [approveCode(`${SEND} ${message.match(/--include \S+\.py/)}`)],
	},
	{
		name: "--include with the folder's own name",
		before: ["echo notes > code/notes.txt"],
		mistake: `${SEND} --include code/notes.txt`,
		code: "trainer.bad_bundle",
		remedy: (message) => [approveCode(message.addFlag("--include", "notes.txt"))],
	},
	{
		name: "--include without --code",
		mistake: `${SUBMIT} --include train.py`,
		code: "usage.invalid",
		remedy: (message) => [approveCode(message.addFlag("--code", "code"))],
	},
];

/** The shared node has no trainer that these cases add, because each gives its own the name `$NAME`. */
const ADDED: readonly Case[] = [
	{
		name: "a misspelled folder",
		mistake: 'althing trainer add "$NAME" cod',
		code: "trainer.unreadable_code",
		remedy: (message) => [`${message.line}e`],
	},
	{
		name: "an environment in the trainer's folder",
		before: [`mkdir -p code/env/bin; ln -s ${RUN_PYTHON} code/env/bin/python`],
		mistake: 'althing trainer add "$NAME" code',
		code: "trainer.unreadable_code",
		remedy: (message) => ["mv code/env .", message.line],
	},
	{
		name: "credentials in the trainer's folder",
		before: ['althing trainer add "$NAME" code'],
		mistake: 'althing trainer grant "$NAME" --dataset digits --output code/credentials.json',
		code: "usage.unwritable_file",
		remedy: (message) => [message.addFlag("--output", "credentials.json")],
	},
	{
		name: "credentials for a trainer that the node starts",
		before: [`althing trainer add "$NAME" code -- ${RUN_PYTHON} code/train.py`],
		mistake: GRANT.replace("digits-trainer", '"$NAME"'),
		code: "trainer.cannot_grant",
		remedy: (message) => ['althing trainer rm "$NAME"; althing trainer add "$NAME" code', message.line],
	},
];

/** Writes the model that the attached script has into the job, with the code of another folder. */
const requireOtherCode: Step = async (shell) => {
	const { model } = JSON.parse(await shell.run("althing trainer show digits-trainer --json"));
	const { code } = JSON.parse(await shell.run("althing trainer add published published --json"));
	shell.setKey("job.yaml", "model", { ...model, code });
};

const ON_OWN_NODE: readonly Case[] = [
	{
		name: "a job for another version of the code",
		before: [
			"cp -r code published; echo '# edited' >> published/train.py",
			ADD_TRAINER,
			// This script exits with an error once its trainer is removed.
			(shell) => void shell.attempt(`${RUN_PYTHON} code/train.py`),
			ADD_DATASET,
			requireOtherCode,
		],
		mistake: "althing job check job.yaml",
		code: "trainer.not_approved",
		remedy: (message) => [
			message.findCommand("trainer rm"),
			message.findCommand("trainer add", { FOLDER: "published" }),
			(shell) => void shell.start(`${RUN_PYTHON} published/train.py`),
			"until althing trainer check digits-trainer; do :; done",
			SUBMIT,
		],
	},
	{
		name: "sending code for a trainer that was added",
		before: [ADD_TRAINER],
		mistake: SEND,
		code: "policy.bundles",
		remedy: (message) => [message.findCommand("trainer rm"), approveCode(SEND), ADD_DATASET, SEND],
	},
	{
		name: "adding a trainer whose code came with a job",
		before: [approveCode(SEND)],
		mistake: ADD_TRAINER,
		code: "trainer.exists",
		remedy: (message) => ["althing trainer rm digits-trainer", message.line],
	},
	{
		name: "a trial round of an ordinary script",
		before: [ADD_TRAINER, START_SCRIPT, ADD_DATASET],
		mistake: "althing trainer try digits-trainer",
		code: "trainer.other_trainer",
		remedy: (message) => [message.findCommand("trainer check")],
	},
	{
		name: "a number of records for an ordinary script",
		before: [ADD_TRAINER, START_SCRIPT],
		mistake: `${ADD_DATASET} --records 400`,
		code: "data.bad_description",
		remedy: () => [ADD_DATASET],
	},
	{
		name: "credentials from a node that does not listen",
		before: [ADD_TRAINER],
		mistake: GRANT,
		code: "trainer.cannot_grant",
		remedy: (message) => [
			(shell) => {
				const file = join(shell.variables.ALTHING_DATA_DIR!, "node.yaml");
				shell.setKey(file, message.find("trainers.listen.host"), "127.0.0.1");
				// The default port may be in use.
				shell.setKey(file, "trainers.listen.port", 0);
			},
			"althing stop; althing start --detach",
			message.line,
		],
	},
];

/** Only its JSON output has an error's code. */
const RUN_TESTNET = "althing testnet --nodes 3 --rounds 1 --directory testnet --json --trainer code";

function readFailure(output: Message): Message {
	return new Message(output.line, JSON.parse(output.match(/^.*"event":"failed".*$/m)).message);
}

const IN_TESTNET: readonly Case[] = [
	{
		name: "a folder with several scripts",
		before: ["mv code/train.py code/fit.py; touch code/helpers.py"],
		mistake: RUN_TESTNET,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--trainer", message.match(/(?<=--trainer )\S+\.py/))],
	},
	{
		name: "a file beside the script that is read by a relative path",
		before: [
			`echo 1 > code/settings.txt; sed -i '2a from pathlib import Path; open("settings.txt").close()' code/train.py`,
		],
		mistake: RUN_TESTNET,
		code: "testnet.script_ended",
		remedy: (message) => [
			(shell) =>
				shell.write(
					"code/train.py",
					shell.read("code/train.py").replace('"settings.txt"', message.match(/Path\(__file__\).*"/)),
				),
			`rm -r testnet; ${message.line}`,
		],
	},
	{
		name: "a trainer's name in a variable",
		before: [`sed -i 's/^serve("digits-trainer"/NAME = "digits-trainer"; serve(NAME/' code/train.py`],
		mistake: RUN_TESTNET,
		code: "testnet.script_ended",
		remedy: (message) => [
			(shell) => shell.write(`code/${message.find("job.yaml")}`, message.match(/model: \{.*\}/)),
			`rm -r testnet; ${message.line}`,
		],
	},
];

function addNode(fleet: Fleet, trainers?: NodeSettings["trainers"]): Promise<FleetNode> {
	const bundles = {
		records: { "digits-trainer": join(fleet.base, "digits.csv") },
		python: PYTHON.program,
		readOnly: PACKAGES,
		environment: { PYTHONPATH, OMP_NUM_THREADS: 1 },
	};
	return fleet.add({ bundles, trainers });
}

let shells = 0;

/** The script differs from that of every other shell, so that no earlier case has approved it. */
function openShell(fleet: Fleet, { directory }: FleetNode): Shell {
	const [NAME, records] = [`case-${++shells}`, join(fleet.base, "digits.csv")];
	const shell = new Shell({
		ALTHING_DATA_DIR: directory,
		ALTHING_PASSPHRASE: fleet.passphrase,
		ALTHING_RECORDS: records,
		NAME,
		PYTHONPATH,
	});
	shell.write(records, digitsSlice(0, 4), 0o644);
	shell.write("code/train.py", `${SCRIPT}# ${NAME}\n`);
	shell.write("job.yaml", JOB);
	return shell;
}

describe.skipIf(!PYTHON.hasNumpy)("on a shared node", () => {
	let fleet: Fleet;
	let node: FleetNode;
	beforeAll(async () => {
		fleet = await Fleet.empty();
		node = await addNode(fleet, { listen: { host: "127.0.0.1", port: 0 } });
		await node.start();
	});
	afterAll(() => fleet?.end());

	followRemedies([...SENT, ...ADDED], () => openShell(fleet, node));
});

describe.skipIf(!PYTHON.hasNumpy)("on a node of its own", () =>
	followRemedies(ON_OWN_NODE, async () => {
		const fleet = await Fleet.empty();
		onTestFinished(async () => {
			// A remedy may have restarted the node in the background.
			killNodesIn(fleet.base);
			await fleet.end();
		});
		const node = await addNode(fleet);
		const shell = openShell(fleet, node);
		await node.start();
		return shell;
	}),
);

describe.skipIf(!PYTHON.hasNumpy)("in a testnet", () =>
	followRemedies(
		IN_TESTNET.map((one) => ({ ...one, remedy: (output) => one.remedy(readFailure(output)) })),
		() => {
			const shell = new Shell({ PYTHONPATH });
			shell.write("code/train.py", SCRIPT);
			// The testnet starts a script with the folder's own environment, if there is one.
			shell.write("code/.venv/bin/python", `#!/bin/sh\nexec ${RUN_PYTHON} "$@"\n`, 0o700);
			return shell;
		},
	),
);
