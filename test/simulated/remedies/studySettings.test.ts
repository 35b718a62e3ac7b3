/** Mistakes in validating a model across a federation. */
import { afterAll, beforeAll } from "vitest";
import { stringify } from "yaml";
import type { Fleet } from "../../daemon/fleet.ts";
import type { Message } from "../../daemon/remedies/message.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";

const COEFFICIENTS = { family: "logistic", formula: "died ~ age", intercept: -6, terms: { age: 0.1 } };
const VALIDATION = {
	name: "validation",
	technique: "study",
	data: { set: "patients" },
	privacy: { mechanism: "none" },
	analyses: [{ kind: "model_performance" }],
	predictions: {
		job: "a".repeat(32),
		model: "risk",
		trainedOn: "patients",
		digest: "b".repeat(64),
		sizeBytes: 100,
		columns: ["age", "died"],
		outcome: "died",
		outputs: { task: "classification", classes: ["0", "1"] },
	},
};
const EVALUATE_SURVIVAL = "althing model evaluate hazard --federation --epsilon 4";
const ADD_SCORES = 'althing data add "$NAME" scores.csv --schema schema.yaml';
/** One class more than a validation supports. */
const GRADE = `case ${Array.from({ length: 17 }, (_, at) => `when days % 17 = ${at} then 'g${at}'`).join(" ")} end`;

async function train(name: string, keys: object): Promise<void> {
	const spec = { name, data: { set: "patients" }, training: { rounds: 2 }, privacy: { epsilon: 1 }, ...keys };
	const { id } = await fleet.node(0).call("job.submit", { spec });
	await fleet.node(0).untilCompleted(id);
}

/** An exact job needs a person's approval at each other member. */
function runWithApprovals(line: string): Step {
	const approve = async (node: Fleet["nodes"][number]) => {
		const findRequest = async () =>
			(await node.call("inbox.list", {})).requests.find(({ kind }) => kind === "job")?.id;
		await node.call("job.approve", { job: await node.until("a request", findRequest) });
	};
	return (shell) => Promise.all([shell.run(line), ...fleet.nodes.slice(1).map(approve)]);
}

function evaluateLocally(message: Message): Step[] {
	return [message.addFlag("--data", "patients.csv").replace(` ${message.find("--federation")} --exact`, "")];
}

const CASES: readonly Case[] = [
	{
		name: "subgroups of a dataset by a misspelled column",
		mistake: "althing model evaluate risk --all-records --by wrad",
		code: "query.unknown_column",
		remedy: (message) => [message.line.replace("wrad", "ward"), message.line.replace("wrad", "died")],
	},
	{
		name: "a word among the scores in a registered dataset",
		before: [
			`awk '{ print $0 "," (NR == 1 ? "score" : NR == 2 ? "pending" : NR / 1000) }' patients.csv > scores.csv`,
			"echo 'ignore: [score]' >> schema.yaml",
			ADD_SCORES,
		],
		mistake: 'althing model evaluate risk --data "$NAME" --against-column score',
		code: "evaluation.bad_column",
		remedy: (message) => [
			"sed -i s/pending// scores.csv",
			'althing data rm "$NAME"',
			ADD_SCORES,
			message.line,
		],
	},
	{
		name: "an outcome for published coefficients",
		before: [(shell) => shell.write("model.yaml", stringify(COEFFICIENTS))],
		mistake: "althing model evaluate --coefficients model.yaml --data patients.csv --outcome died",
		code: "rpc.invalid_params",
		remedy: (message) => [message.line.replace(` --${message.find("outcome")} died`, "")],
	},
	{
		name: "a start-stop fit across the federation",
		before: [
			'althing fit "Surv(bmi, days, died) ~ age" --data patients --where "days > bmi" --name "$NAME"',
			'althing data add "$NAME" patients.csv --schema schema.yaml',
		],
		mistake: 'althing model evaluate "$NAME" --federation --exact --data "$NAME"',
		code: "evaluation.unsupported_model",
		remedy: evaluateLocally,
	},
	{
		name: "a model with many classes across the federation",
		mistake: "althing model evaluate grades --federation --exact",
		code: "evaluation.unsupported_model",
		remedy: evaluateLocally,
	},
	{
		name: "a survival model in the one-round evaluation",
		mistake: `${EVALUATE_SURVIVAL} --delta 1e-6 --maximum-records 1000`,
		code: "job.model_mismatch",
		remedy: (message) => [message.findCommand("model evaluate", { JOB: "hazard" }).replace(/ E$/, " 4")],
		// Without the option that needs that evaluation, the command chooses the validation itself.
		check: `${EVALUATE_SURVIVAL} --delta 1e-6`,
	},
	{
		name: "a study file that validates a model on its training records",
		before: [(shell) => shell.write("study.yaml", stringify(VALIDATION))],
		mistake: "althing job submit study.yaml",
		code: "job.invalid",
		remedy: (message) => [
			runWithApprovals(
				`${message.findCommand("model evaluate", { JOB: "risk" })} ${message.find("--exact")}`,
			),
		],
	},
];

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
	await train("risk", { model: { kind: "logistic_regression" } });
	await train("hazard", {
		data: { set: "patients", time: "days", event: "died" },
		model: { kind: "additive" },
		training: {},
	});
	await train("grades", {
		technique: "differential_privacy",
		data: { set: "patients", label: "grade", derive: { grade: { expression: GRADE } } },
		model: { kind: "softmax_regression" },
	});
});
afterAll(() => fleet?.end());

followRemedies(CASES, () => openWithPatients(fleet.nodes));
