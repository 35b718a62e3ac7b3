/** A user's script that fails during a job. */
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { describe, onTestFinished } from "vitest";
import { quoteForShell } from "#src/shell.ts";
import { digitsSlice, Fleet } from "../../daemon/fleet.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { Shell } from "../../daemon/remedies/shell.ts";
import { findPython } from "../../python.ts";

const PYTHON = findPython();
const PYTHONPATH = [
	join(import.meta.dirname, "../../../sdk/python/src"),
	process.env.ALTHING_PYTHON_PACKAGES ?? [],
]
	.flat()
	.join(delimiter);
/** Its second argument multiplies the clipped sum, and so must be 1. */
const SCRIPT = readFileSync(
	join(import.meta.dirname, "../../daemon/fixtures/digits-trainer/train.py"),
	"utf8",
).replace("factors[:, None]),", "factors[:, None]) * float(sys.argv[2]),");
const JOB = `name: own
technique: differential_privacy
data: { set: digits }
model: { kind: trainer, name: digits-trainer }
training: { rounds: 2 }
privacy: { epsilon: 1 }
`;
const SUBMIT = "althing job submit job.yaml --wait";

function startScript(factor: string): Step {
	const python = quoteForShell(PYTHON.program);
	return (shell) =>
		void shell.start(`echo $$ > script.pid; exec ${python} code/train.py digits.csv ${factor}`);
}

const CASES: readonly Case[] = [
	{
		name: "a script that does not clip",
		before: [
			"althing trainer add digits-trainer code",
			startScript("3"),
			"althing data add digits trainer://digits-trainer",
		],
		mistake: SUBMIT,
		// A failed job shows its state and the reason, without a code.
		code: "failed",
		remedy: (message) => [
			'kill "$(cat script.pid)" || true',
			startScript("1"),
			`until ${message.findCommand("trainer check digits-trainer")}; do :; done`,
			SUBMIT,
		],
	},
];

async function startNode(): Promise<Shell> {
	const fleet = await Fleet.empty();
	onTestFinished(() => fleet.end());
	const node = await fleet.add({});
	const shell = new Shell({
		ALTHING_DATA_DIR: node.directory,
		ALTHING_PASSPHRASE: fleet.passphrase,
		PYTHONPATH,
	});
	shell.write("digits.csv", digitsSlice(0, 4));
	shell.write("code/train.py", SCRIPT);
	shell.write("job.yaml", JOB);
	await node.start();
	return shell;
}

describe.skipIf(!PYTHON.hasNumpy)("a script that fails in a job", () => followRemedies(CASES, startNode));
