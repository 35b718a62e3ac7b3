/**
 * Mistakes in validating across a federation. Centre has no records, and has asked three hospitals for the model `risk`.
 * The shell's node is the first hospital, which has also run the study `fitted`.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { Fleet } from "../../daemon/fleet.ts";
import { Message } from "../../daemon/remedies/message.ts";
import { generatePatients, openWithPatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import type { Shell } from "../../daemon/remedies/shell.ts";
import { althing, completed } from "../../daemon/visits.ts";
import { eventually } from "../../eventually.ts";

/** Enough for noisy metrics on the test sets, and on all records of another dataset. */
const [TRAINING_PATIENTS, OTHER_PATIENTS] = [4000, 1000];
const EVALUATE = "althing model evaluate risk";
const AT_CENTRE = `${EVALUATE} --data-dir "$CENTRE"`;
const NOISY = "--federation --epsilon 2";
const HOSPITALS = ["ALTHING_DATA_DIR", "SECOND", "THIRD"];
const ADD_WITHOUT_BMI = [
	(shell: Shell) => shell.write("schema.yaml", `${SCHEMA.replace(/ +bmi:.*\n/, "")}ignore: [bmi]\n`),
	'althing data add "$NAME-other" patients.csv --schema schema.yaml',
];
const TRAINING = {
	technique: "federated_learning",
	data: { set: "patients" },
	model: { kind: "logistic_regression" },
	training: { rounds: 2 },
};

/** Each hospital runs a `data add` command, in which FILE stands for its new patients. */
function registerEverywhere(command: string): Step[] {
	return HOSPITALS.flatMap((variable): Step[] => [
		(shell) => shell.write(`${variable}.csv`, generatePatients(OTHER_PATIENTS)),
		`${command.replace("FILE", `${variable}.csv`)} --data-dir "$${variable}"`,
	]);
}

function writeJob(job: object): Step {
	return (shell) => shell.write("job.yaml", JSON.stringify(job));
}

/** Writes the job file of a model's validation, with changes to its `predictions`. */
function copyValidation(model: string, changes: object): Step {
	return async (shell) => {
		const { jobs } = await fleet.node(1).call("job.list", {});
		const job = jobs.find(({ name }) => name === model)!.id;
		const { id } = await fleet.node(1).call("model.proposeValidation", { job, epsilon: 1 });
		const { spec } = await fleet.node(1).untilCompleted(id);
		shell.write(
			"job.yaml",
			JSON.stringify({ ...spec, predictions: { ...(spec.predictions as object), ...changes } }),
		);
	};
}

function repeatValidation(message: Message, model: string): string {
	return `${message.findCommand("model evaluate", { JOB: model })} ${message.find("--epsilon")} 1`;
}

function submitValidation(message: Message): Step[] {
	const analyses = [{ kind: message.find("validation"), family: "binomial", formula: "died ~ age" }];
	const study = {
		name: "validated",
		technique: "study",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
		analyses,
	};
	return [writeJob(study), "althing job submit job.yaml --wait"];
}

const CASES: readonly Case[] = [
	{
		name: "a member without records, then the others' records",
		mistake: AT_CENTRE,
		code: "data.not_found",
		remedy: (message) => [
			`${message.addFlag("--federation")} ${message.find("--epsilon")} 2 ${message.find("--full-validation")}`,
		],
	},
	{
		name: "a member without records, then a file",
		mistake: AT_CENTRE,
		code: "data.not_found",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "noisy metrics on each member's file",
		mistake: `${EVALUATE} ${NOISY} --data patients.csv`,
		code: "evaluation.unsupported_model",
		remedy: (message) => [
			...registerEverywhere(message.findCommand("data add", { NAME: '"$NAME"' })),
			message.addFlag("--data", '"$NAME"'),
		],
	},
	{
		name: "a dataset with another schema, across the federation",
		before: ADD_WITHOUT_BMI,
		mistake: `${EVALUATE} ${NOISY} --data "$NAME-other"`,
		code: "evaluation.other_records",
		remedy: (message) => [
			...registerEverywhere(`althing data add "$NAME" FILE ${message.match(/--schema \w+/)}`),
			message.line.replace("-other", ""),
		],
	},
	{
		name: "a dataset with another schema, on this node",
		before: ADD_WITHOUT_BMI,
		mistake: `${EVALUATE} --data "$NAME-other"`,
		code: "evaluation.other_records",
		remedy: () => [`${EVALUATE} --data patients`],
	},
	{
		name: "--maximum-records without --epsilon",
		mistake: `${EVALUATE} --federation --maximum-records 5000`,
		code: "usage.invalid",
		remedy: (message) => [`${message.addFlag("--epsilon", "1")} ${message.find("--delta")} 1e-6`],
	},
	{
		name: "validating a fit on its own dataset, then on another",
		mistake: `althing model evaluate fitted ${NOISY}`,
		code: "evaluation.not_for_fits",
		remedy: (message) => [
			...registerEverywhere('althing data add "$NAME" FILE --schema patients'),
			message.addFlag("--data", '"$NAME"'),
		],
	},
	{
		name: "evaluating a fit on the test sets",
		mistake: `althing model evaluate fitted ${NOISY} --delta 1e-6 --maximum-records 5000`,
		code: "evaluation.not_for_fits",
		remedy: submitValidation,
	},
	{
		name: "the job file of a validation whose model is not on the node",
		before: [copyValidation("risk", { digest: "ab".repeat(32) })],
		mistake: "althing job submit job.yaml",
		code: "evaluation.no_model",
		remedy: (message) => [repeatValidation(message, "risk")],
	},
	{
		name: "a validation's job file that would test a final model on records that it has seen",
		before: [
			writeJob({
				name: "curves",
				data: { set: "patients", label: "died", features: ["age"] },
				model: { kind: "boosted_splines" },
				privacy: { mechanism: "none" },
			}),
			"althing job submit job.yaml --wait",
			copyValidation("curves", { isSecondFit: undefined }),
		],
		mistake: "althing job check job.yaml",
		code: "evaluation.other_split",
		remedy: (message) => [repeatValidation(message, "curves")],
	},
	{
		name: "exporting the global model of a clustered job",
		before: [
			writeJob({
				...TRAINING,
				name: "clustered",
				privacy: { mechanism: "none" },
				robustness: { mode: "none" },
				personalization: { method: "clustered", clusters: 2 },
			}),
			"althing job submit job.yaml --wait",
		],
		mistake: "althing model export clustered --output model",
		code: "model.clustered",
		remedy: (message) => [message.addFlag("--personal")],
		check: "test -s model/model.onnx",
	},
];

let fleet: Fleet;
beforeAll(async () => {
	const names = ["Centre", "North", "Harbor", "Lakeside"];
	fleet = await Fleet.start(names.length, (index) => ({ organization: names[index]! }));
	await fleet.found({ privacyFloor: { allowExactResults: true } });

	const schema = join(fleet.base, "schema.yaml");
	await writeFile(schema, SCHEMA);
	for (const node of fleet.nodes.slice(1)) {
		const file = join(fleet.base, `${node.organization}.csv`);
		await writeFile(file, generatePatients(TRAINING_PATIENTS));
		await althing(node, "data", "add", "patients", file, "--schema", schema, "--publish");
	}
	await eventually(async () => {
		const { datasets } = await fleet.node(0).call("data.offers", { name: "patients" });
		expect(datasets[0]?.holders).toHaveLength(HOSPITALS.length);
	});
	await completed(fleet, { ...TRAINING, name: "risk", privacy: { epsilon: 2 } });
	for (const node of fleet.nodes.slice(1))
		await node.call("budget.set", { dataset: "patients", epsilon: 24 });
	await althing(fleet.node(1), ..."fit died~age --data patients --name fitted".split(" "));
});
afterAll(() => fleet?.end());

function openShell(): Shell {
	const shell = openWithPatients(fleet.nodes.slice(1));
	shell.variables.CENTRE = fleet.node(0).directory;
	return shell;
}

followRemedies(CASES, openShell);

// It amends the charter, so it comes last.
it("no longer asks a member for records once it has had itself marked", async () => {
	const [centre, north] = [fleet.node(0), fleet.node(1)];
	const query = { kind: "count", privacy: { epsilon: 0.1, delta: 1e-6 } };
	const submit = async () =>
		(
			await north.call("job.submit", {
				spec: { name: "count", technique: "query", data: { set: "patients" }, query },
			})
		).id;
	const findCentre = ({ participants }: JobDetail) => participants.find(({ peer }) => peer === centre.peer);
	const refused = await north.untilJob(await submit(), (job) => findCentre(job)?.reason !== undefined);

	const message = new Message("althing job show", findCentre(refused)!.reason!);
	await openShell().run(`${message.findCommand("federation amend")} --data-dir "$CENTRE"`);
	for (const node of fleet.nodes.slice(1)) {
		const { pending } = await node.untilFederation("the amendment", (view) => view.pending.length > 0);
		await althing(node, "federation", "approve", pending[0]!.requestId);
	}
	for (const node of fleet.nodes)
		await node.untilFederation("the mark", ({ rules }) => rules.membersWithoutRecords !== undefined);

	expect(findCentre(await north.untilCompleted(await submit()))).toBeUndefined();
});
