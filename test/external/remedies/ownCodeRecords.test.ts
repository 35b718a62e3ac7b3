/** Code that is sent with a job, and reads other records than its dataset was registered with. */
import { readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { describe, onTestFinished } from "vitest";
import { digitsSlice, Fleet } from "../../daemon/fleet.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import { Shell } from "../../daemon/remedies/shell.ts";
import { findPython } from "../../python.ts";

const PYTHON = findPython();
const PACKAGES = [
	join(import.meta.dirname, "../../../sdk/python/src"),
	process.env.ALTHING_PYTHON_PACKAGES ?? [],
].flat();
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
const SEND = "althing job submit job.yaml --wait --code code";

const CASES: readonly Case[] = [
	{
		name: "records that have changed since their registration",
		before: [
			`$(${SEND} 2>&1 | grep -o 'althing trainer approve [0-9a-f]*')`,
			"althing data add digits trainer://digits-trainer",
			'sed -i 2d "$ALTHING_RECORDS"',
		],
		mistake: SEND,
		code: "data.changed",
		remedy: (message) => [message.findCommand("data rm"), message.findCommand("data add"), message.line],
		check: "althing model export own --output model",
	},
];

async function startNode(): Promise<Shell> {
	const fleet = await Fleet.empty();
	onTestFinished(() => fleet.end());
	const records = join(fleet.base, "digits.csv");
	const environment = { PYTHONPATH: PACKAGES.join(delimiter), OMP_NUM_THREADS: 1 };
	const node = await fleet.add({
		bundles: {
			records: { "digits-trainer": records },
			python: PYTHON.program,
			readOnly: PACKAGES,
			environment,
		},
	});
	const shell = new Shell({ ALTHING_DATA_DIR: node.directory, ALTHING_RECORDS: records });
	shell.write(records, digitsSlice(0, 4), 0o644);
	shell.write("code/train.py", SCRIPT);
	shell.write("job.yaml", JOB);
	await node.start();
	return shell;
}

describe.skipIf(!PYTHON.hasNumpy)("code that is sent with a job", () => followRemedies(CASES, startNode));
