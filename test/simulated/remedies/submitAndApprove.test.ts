/** Mistakes in submitting, approving and resuming jobs. North approves by hand, and the other two members automatically. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { Message } from "../../daemon/remedies/message.ts";
import { HARBOR } from "../../daemon/remedies/operators.ts";
import { generatePatients, openWithPatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import type { Shell } from "../../daemon/remedies/shell.ts";
import { althing } from "../../daemon/visits.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';
const TRAIN = 'althing train --data "$NAME" --epsilon 1 --model logistic_regression';
const TRAIN_FOLDER =
	'althing train "$NAME" --label died --epsilon 1 --schema schema.yaml --model logistic_regression';
const TRAINED = "test -f model/model-card.md";
const CHECK = "althing job check job.yaml";
const APPROVE = 'althing job approve "$JOB" --yes';
const GRANT_TERMS = '--purpose "$NAME" --exact-analyses 1 --until 2099-12-31';
const GRANT = `${GRANT_TERMS} --member Harbor --dataset patients --columns age --technique study`;

const buildFit = (formula: string) => ({ kind: "glm", formula });
const STUDY = {
	technique: "study",
	data: { set: "patients" },
	privacy: { mechanism: "none" },
	analyses: [buildFit("days ~ age")],
};
const TWO_FITS = { ...STUDY, analyses: [buildFit("days ~ age"), buildFit("bmi ~ age")] };
const TRAINING = {
	technique: "federated_learning",
	data: { set: "patients" },
	model: { kind: "logistic_regression" },
	training: { rounds: 2 },
	privacy: { epsilon: 0.5 },
};

function writeJob(job: object): Step {
	return (shell) => shell.write("job.yaml", JSON.stringify({ name: shell.variables.NAME, ...job }));
}

function awaitRequest(id: string): Promise<unknown> {
	const north = fleet.node(0);
	return north.until("the request", async () =>
		(await north.call("inbox.list", {})).requests.find((one) => one.id === id),
	);
}

/** Harbor submits a job, which waits for North. `$JOB` is its ID. */
async function propose(shell: Shell, job: object = STUDY): Promise<string> {
	const { id } = await fleet.node(1).call("job.submit", { spec: { name: shell.variables.NAME!, ...job } });
	shell.variables.JOB = id;
	await awaitRequest(id);
	return id;
}

const AWAIT_COMPLETION: Step = (shell) => fleet.node(0).untilCompleted(shell.variables.JOB!);
const ABORT: Step = async ({ variables: { JOB = "" } }) => {
	await fleet.node(1).call("job.abort", { job: JOB });
	await fleet.node(0).untilJob(JOB, ({ state }) => state === "aborted");
};

const BUDGETS: readonly Case[] = [
	{
		name: "training on a frozen budget",
		before: [ADD, 'althing budget freeze "$NAME" --reason inquiry'],
		mistake: TRAIN,
		code: "budget.frozen",
		remedy: (message) => [message.findCommand("budget unfreeze"), message.line],
		check: TRAINED,
	},
	{
		name: "training a file on an expired budget",
		before: [ADD, 'althing budget expire "$NAME"'],
		mistake:
			"althing train patients.csv --label died --epsilon 1 --schema schema.yaml --model logistic_regression",
		code: "budget.expired",
		remedy: (message) => [message.findCommand("budget expire", { DATE: "2099-01-01" }), message.line],
		check: TRAINED,
	},
	...[
		{ way: "another name", remedy: (message: Message) => [message.line.replace('"$NAME"', '"$NAME-new"')] },
		{
			way: "--budget-of",
			remedy: (message: Message) => [
				`${message.line} ${message.match(/--budget-of \S+ --reason/)} coincidence`,
			],
		},
	].map(({ way, remedy }) => ({
		name: `known records under a name that has a budget, then ${way}`,
		before: [
			'althing budget open "$NAME" --kind dataset --epsilon 4 --delta 1e-5',
			(shell: Shell) => shell.write("other.csv", generatePatients()),
			'althing data add "$NAME-other" other.csv --schema schema.yaml',
			(shell: Shell) =>
				shell.write(
					"mixed.csv",
					generatePatients() + shell.read("other.csv").split("\n").slice(1, 200).join("\n"),
				),
		],
		mistake: ADD.replace("patients.csv", "mixed.csv"),
		code: "data.several_budgets",
		remedy,
	})),
	...[
		{ way: "--again", remedy: (message: Message) => [message.findCommand("train --again")] },
		{
			way: "data extend",
			remedy: (message: Message) => [
				message.findCommand("data extend"),
				`${message.findCommand("train --data")} --epsilon 1 --model logistic_regression`,
			],
		},
	].map(({ way, remedy }) => ({
		name: `a folder with a new file, then ${way}`,
		before: [
			'mkdir "$NAME"; mv patients.csv "$NAME"',
			`${TRAIN_FOLDER} --output first`,
			(shell: Shell) => shell.write(`${shell.variables.NAME}/spring.csv`, generatePatients()),
		],
		mistake: TRAIN_FOLDER,
		code: "usage.invalid",
		remedy,
		check: TRAINED,
	})),
];

const SUBMITTING: readonly Case[] = [
	{
		name: "waiting for a node that is not a member",
		before: [writeJob({ ...STUDY, waitFor: ["12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"] })],
		mistake: CHECK,
		code: "job.invalid",
		remedy: (message) => [
			`${message.findCommand("peers")} | grep Harbor`,
			writeJob({ ...STUDY, waitFor: ["Harbor"] }),
			CHECK,
		],
	},
	{
		name: "a starting model that is not on the node",
		before: [
			"althing train patients.csv --label died --epsilon 1 --schema schema.yaml --model logistic_regression",
			writeJob({ ...TRAINING, model: { ...TRAINING.model, start: "ab".repeat(32) } }),
		],
		mistake: CHECK,
		code: "job.no_starting_model",
		remedy: (message) => [
			async (shell) => {
				await shell.run(`${message.findCommand("model import")} model/model.onnx --json > imported.json`);
				shell.setKey("job.yaml", "model", JSON.parse(shell.read("imported.json")).model);
			},
			CHECK,
		],
	},
	{
		name: "a job that does not exist",
		before: [propose],
		mistake: "althing job show 0123456789ab",
		code: "job.not_found",
		remedy: (message) => [
			`althing job show "$(${message.findCommand("job ls")} | grep -w "$NAME" | cut -d ' ' -f 1)"`,
		],
	},
	{
		name: "resuming an aborted job",
		before: [propose, ABORT],
		mistake: 'althing job resume "$JOB"',
		code: "job.ended",
		remedy: () => [propose, APPROVE],
		check: AWAIT_COMPLETION,
	},
];

const APPROVING: readonly Case[] = [
	{
		name: "a request that does not exist",
		before: [propose],
		mistake: "althing inbox 0123456789ab",
		code: "inbox.not_found",
		remedy: (message) => [
			`althing inbox "$(${message.findCommand("inbox")} | grep -w "$NAME" | grep -oE '[0-9a-f]{12}' | head -n 1)"`,
		],
	},
	{
		name: "rejecting a job after its approval",
		before: [propose, APPROVE, AWAIT_COMPLETION],
		mistake: 'althing job reject "$JOB"',
		code: "job.decided",
		remedy: (message) => [`${message.findCommand("job show")} | grep completed`],
	},
	{
		name: "a job that has replaced one of the same name",
		before: [propose, ABORT, propose],
		mistake: 'althing job approve "$NAME" --yes',
		code: "usage.ambiguous_name",
		remedy: (message) => [message.findCommand("inbox"), message.findCommand("job approve")],
		check: AWAIT_COMPLETION,
	},
	{
		name: "analyses that are counted from 0",
		before: [(shell) => propose(shell, TWO_FITS)],
		mistake: `${APPROVE} --without 0`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--without", message.find("1"))],
	},
	{
		name: "approving part of a training",
		before: [(shell) => propose(shell, TRAINING)],
		mistake: `${APPROVE} --without 1`,
		code: "job.invalid",
		remedy: () => [APPROVE],
		check: AWAIT_COMPLETION,
	},
	{
		name: "a standing approval like a job of this organization alone",
		before: [
			writeJob({ ...TRAINING, name: "alone", technique: "differential_privacy" }),
			"althing job submit job.yaml",
			propose,
		],
		mistake: `althing approval grant ${GRANT_TERMS} --like alone`,
		code: "approval.invalid",
		remedy: (message) => [message.line.replace("alone", '"$NAME"')],
	},
	{
		name: "renewing a revoked approval",
		before: [
			`althing approval grant ${GRANT} --json > granted.json`,
			(shell) => Object.assign(shell.variables, { APPROVAL: JSON.parse(shell.read("granted.json")).id }),
			'althing approval revoke "$APPROVAL"',
		],
		mistake: 'althing approval renew "$APPROVAL" --until 2099-12-31',
		code: "approval.invalid",
		remedy: (message) => [`${message.findCommand("approval grant")} ${GRANT}`],
	},
	{
		name: "the model of a study that waits for approval",
		before: [propose],
		mistake: 'althing model export "$JOB" --output model',
		code: "model.not_found",
		remedy: (message) => [message.findCommand("job show"), APPROVE, AWAIT_COMPLETION, message.line],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	const names = ["North", "Harbor", "Lakeside"];
	fleet = await Fleet.start(names.length, (index) => ({
		organization: names[index]!,
		policy: { autoApproveJobs: index > 0 },
	}));
	await fleet.found({ privacyFloor: { allowExactResults: true } });
	await writeFile(join(fleet.base, "schema.yaml"), SCHEMA);
	for (const node of fleet.nodes) {
		const file = join(fleet.base, `${node.organization}.csv`);
		await writeFile(file, generatePatients());
		await althing(node, "data", "add", "patients", file, "--schema", join(fleet.base, "schema.yaml"));
	}
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("budgets and folders", () => followRemedies(BUDGETS, openShell));
describe("submitting", () => followRemedies(SUBMITTING, openShell));
describe("approving", () => followRemedies(APPROVING, openShell));

describe("a dataset that changes after its member has accepted a job", () => {
	const REMOVE = `${HARBOR} althing data rm patients`;
	const addOriginal = (schema: string) =>
		`${HARBOR} althing data add patients ${join(fleet.base, "Harbor.csv")} --schema ${schema}`;

	it.each([
		["is added again after its removal", undefined, "no longer registered"],
		["is added again with its original schema", SCHEMA.replace("[18, 100]", "[0, 100]"), "no longer fits"],
	])("%s", async (_, otherSchema, cause) => {
		const shell = openShell();
		const job = await propose(shell, TRAINING);
		await shell.run(REMOVE);
		if (otherSchema !== undefined) {
			shell.write("other.yaml", otherSchema);
			await shell.run(addOriginal("other.yaml"));
		}
		await shell.run(APPROVE);
		const { reason = "" } = await fleet
			.node(1)
			.untilJob(job, ({ reason }) => reason?.includes(cause) === true);
		new Message(APPROVE, reason).find("resume");

		if (otherSchema !== undefined) await shell.run(REMOVE);
		await shell.run(`${addOriginal("schema.yaml")}; althing job resume "$JOB"`);
		expect(await fleet.node(0).untilCompleted(job)).toMatchObject({ round: 2 });
	});
});
