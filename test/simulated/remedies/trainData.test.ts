/** Files and datasets that `althing train` cannot use as they are. The cases share one node without a federation. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, it } from "vitest";
import { requireOnlyDelivery } from "#node/training/again/retraining.ts";
import { MAX_FILE_RUNS } from "#node/training/fileRuns.ts";
import { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { dicomOf } from "../../node/encoders/fixtures.ts";
import { IMAGE_MODEL, writeFiles } from "../../node/encoders/tinyEncoders.ts";
import { provoke } from "../../src/data/refusals.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const QUICK = "--epsilon 1 --model logistic_regression";
const TRAIN = `althing train patients.csv --label died --schema schema.yaml ${QUICK}`;
const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';
const ON_DATASET = `althing train --data "$NAME" ${QUICK}`;
const TRAINED = "test -f model/model-card.md";
const TREES = 'althing train --data "$NAME" --epsilon 1 --model boosted_trees';

/** Adds a last column, whose cells are an `awk` expression. */
function addColumn(name: string, cell: string): string {
	return `awk -F, '{ print $0 "," (NR == 1 ? "${name}" : ${cell}) }' patients.csv > new.csv; mv new.csv patients.csv`;
}

function declareColumn(name: string, declaration: string): string {
	return `echo '    ${name}: ${declaration}' >> schema.yaml`;
}

/** The IDs differ between cases, because files with the same persons share a privacy budget. */
const ADD_IDS = addColumn("pid", 'ENVIRON["NAME"] "-" NR');
const ADD_NOTES = addColumn("note", '($6 ? "pain " : "calm ") ENVIRON["NAME"] " " NR');

/** Every tenth image has no patient. */
const WRITE_SCANS: Step = async ({ folder }) => {
	const scans = Array.from({ length: 200 }, (_, index) => [
		`${index % 2 ? "yes" : "no"}/${index}.dcm`,
		dicomOf(index % 10 ? `p${100 + index}` : "    ", index),
	]);
	await writeFiles(join(folder, "scans"), Object.fromEntries(scans));
	await writeFiles(join(folder, "encoder"), IMAGE_MODEL);
};
const ON_IMAGES = `--label label --categories label=no,yes --encoder ./encoder ${QUICK}`;

const FILES: readonly Case[] = [
	{
		name: "images with and without a patient, then a copy of their table",
		before: [WRITE_SCANS],
		mistake: `althing train scans ${ON_IMAGES}`,
		code: "data.bad_image_folder",
		remedy: (message) => [
			`awk '{ sub(/""$/, "q" NR); print }' scans/${message.find("althing-images.csv")} > scans/copy.csv`,
			`althing train scans/copy.csv ${ON_IMAGES} ${message.match(/--image \w+ --person \w+/)}`,
		],
	},
	{
		name: "a model that cannot be written",
		before: ["ln -s unmounted/models model"],
		mistake: `${TRAIN} --format safetensors`,
		code: "train.not_exported",
		remedy: (message) => [message.findCommand("model export")],
		check: "test -f model.safetensors",
	},
];

const PERSONS: readonly Case[] = [
	{
		name: "a copy of a file whose budget protects persons",
		before: [
			ADD_IDS,
			`${ADD} --person pid`,
			'althing query count --data "$NAME" --rows-per-person 1 --epsilon 0.1',
			"cp patients.csv copy.csv",
			"cp schema.yaml plain.yaml; echo 'ignore: [pid]' >> plain.yaml",
		],
		mistake: `althing train copy.csv --label died --schema plain.yaml ${QUICK}`,
		code: "budget.unit",
		remedy: (message) => [message.addFlag("--person", "pid")],
	},
	{
		name: "more persons than fit in memory",
		before: [
			(shell) => shell.write("patients.csv", generatePatients(12_000)),
			addColumn("pid", 'ENVIRON["NAME"] "-" NR % 200'),
			addColumn("code", "NR % 2000"),
			declareColumn(
				"code",
				`{ kind: category, values: [${Array.from({ length: 2000 }, (_, code) => code)}] }`,
			),
		],
		mistake: `${TRAIN} --person pid --rows-per-person 1`,
		code: "data.needs_stream",
		remedy: (message) => [
			`if ${message.findCommand("data ls")} | grep -q "$PWD"; then ${message.findCommand("data rm")}; fi`,
			message.addFlag("--stream"),
		],
	},
	{
		name: "a file whose dataset maps its person column",
		before: [
			ADD_IDS,
			"echo 'patient: pid' > mapping.yaml",
			`${ADD} --person patient --mapping mapping.yaml`,
			"sed -i s/100/99/ schema.yaml",
		],
		mistake: `${TRAIN} --person patient`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--mapping", "mapping.yaml")],
	},
];

const DATASETS: readonly Case[] = [
	{
		name: "trees on text",
		before: [ADD_NOTES, declareColumn("note", "{ kind: text, width: 8 }"), ADD],
		mistake: TREES,
		code: "job.model_mismatch",
		remedy: (message) => [message.addFlag("--features", "age")],
	},
	{
		name: "trees on codes without listed values",
		before: [
			addColumn("code", '"C" NR % 9'),
			declareColumn("code", "{ kind: category, values: [], codes: true }"),
			ADD,
		],
		mistake: TREES,
		code: "job.model_mismatch",
		remedy: (message) => [message.addFlag("--features", "age")],
	},
	{
		name: "the schema of a rehearsal",
		before: ["sed -i '1s/patients/rehearsal-only/' schema.yaml"],
		mistake: ADD,
		code: "data.rehearsal_schema",
		remedy: (message) => [
			`${message.findCommand("data describe", { FILE: "patients.csv" })} --label died --default-bounds 0,400 --categories died=0,1 --categories sex=F,M --ignore ward --output schema.yaml --force`,
			ADD,
		],
		check: 'althing data show "$NAME"',
	},
];

const ADD_SCORES = addColumn("score", "$1 / 100");

const EVALUATING: readonly Case[] = [
	{
		name: "subgroups of a file by a misspelled column",
		before: [ADD, `${ON_DATASET} --name "$NAME"`],
		mistake: 'althing model evaluate "$NAME" --data patients.csv --by wrad',
		code: "data.wrong_columns",
		remedy: (message) => [message.addFlag("--by", "ward")],
	},
	{
		name: "a comparison on a copy with two more columns",
		before: [
			ADD,
			`${ON_DATASET} --name "$NAME"`,
			"mv patients.csv trained.csv; cp trained.csv patients.csv; cp schema.yaml two.yaml",
			ADD_SCORES,
			"cp patients.csv one.csv; echo 'ignore: [score]' >> schema.yaml",
			addColumn("other", "NR % 7"),
			"mv patients.csv two.csv; mv trained.csv patients.csv; echo 'ignore: [score, other]' >> two.yaml",
			'althing data add "$NAME-two" two.csv --schema two.yaml',
		],
		mistake: 'althing model evaluate "$NAME" --data "$NAME-two" --against-column score',
		code: "evaluation.other_split",
		remedy: (message) => [
			'althing data add "$NAME-one" one.csv --schema schema.yaml',
			message.line.replace("-two", "-one"),
		],
	},
];

const DICTIONARY = `"Variable / Field Name","Form Name","Section Header","Field Type","Field Label"
age,visit,,text,Age
sex,visit,,text,Sex
ward,visit,,text,Ward
bmi,visit,,text,BMI
days,visit,,text,Days
died,visit,,text,Died
`;

const AS_ROOT: Case = {
	name: "extending a folder through --socket, with a REDCap dictionary",
	before: [
		"mkdir exports; mv patients.csv exports",
		ADD.replace("patients.csv", "exports"),
		(shell) => shell.write("exports/new.csv", generatePatients()),
		(shell) => shell.write("dictionary.csv", DICTIONARY),
	],
	mistake:
		'althing --socket "$ALTHING_DATA_DIR/rpc.sock" --token-file "$ALTHING_DATA_DIR/admin.token" data extend "$NAME" --mapping dictionary.csv',
	code: "usage.invalid",
	remedy: (message) => [`${message.line} exports`],
};

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({
		policy: { maximumMemoryMiB: 100 },
		data: { streaming: { engineMemoryMiB: 64, batchMemoryMiB: 8 } },
	}));
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

function followToModel(cases: readonly Case[]): void {
	followRemedies(
		cases.map((one) => ({ check: TRAINED, ...one })),
		openShell,
	);
}

describe("a file", () => followToModel(FILES));
describe("a person column", () => followToModel(PERSONS));
describe("a dataset", () => followToModel(DATASETS));
describe("the records of a trained model", () => followRemedies(EVALUATING, openShell));

describe.runIf(process.geteuid?.() === 0)("as root", () => followRemedies([AS_ROOT], openShell));

it("repeating a training as a data scientist", async () => {
	const shell = openShell();
	await shell.run(`${ADD}; umask 077; althing token create "$NAME" --role data_scientist > token`);
	const request = { again: shell.variables.NAME! };
	await provoke("rpc.forbidden", () =>
		requireOnlyDelivery(request, { caller: { role: "data_scientist" } } as never),
	);
	await shell.run(`${ON_DATASET} --token-file token; ${TRAINED}`);
});

describe("a training that waits for an answer", () => {
	function buildRequest() {
		const path = join(openShell().folder, "patients.csv");
		const file = { path, bounds: ["age=18,100"], categories: ["died=0,1"] };
		return { file, label: "died", features: ["age"], epsilon: 1, model: "logistic_regression" as const };
	}

	const pause = async () =>
		(await fleet.node(0).call("train.start", { ...buildRequest(), stepwise: true })).paused!.run;
	const answer = (run: string, value: "yes" | "cancel") =>
		fleet.node(0).call("train.continue", { run, answer: value });

	async function startJob(first: string): Promise<string> {
		let progress = await answer(first, "yes");
		while (progress.paused !== undefined) progress = await answer(progress.paused.run, "yes");
		return progress.started!.job;
	}

	it("has ended", async () => {
		const run = await pause();
		await provoke("train.cancelled", () => answer(run, "cancel"));
		await provoke("train.not_found", () => answer(run, "yes"));
		await fleet.node(0).untilCompleted(await startJob(await pause()));
	});

	it("is one too many", async () => {
		const runs: string[] = [];
		while (runs.length < MAX_FILE_RUNS) runs.push(await pause());
		await provoke("train.busy", pause);

		await startJob(runs.pop()!);
		runs.push(await pause());
		for (const run of runs) await provoke("train.cancelled", () => answer(run, "cancel"));
	});
});
