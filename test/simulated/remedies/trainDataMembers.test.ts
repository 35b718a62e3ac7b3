/** Datasets and files of a training across the federation. The cases share three members who approve each job. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isEnd } from "#node/api/jobs/jobEnds.ts";
import { Fleet } from "../../daemon/fleet.ts";
import { Message } from "../../daemon/remedies/message.ts";
import { endNodes } from "../../daemon/remedies/operators.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import type { Shell } from "../../daemon/remedies/shell.ts";
import { eventually } from "../../eventually.ts";
import { startCli } from "../../node/cli/cli.ts";
import { provoke } from "../../src/data/refusals.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const HARBOR = 'althing --data-dir "$SECOND"';
const LAKESIDE = 'althing --data-dir "$THIRD"';
const QUICK = "--epsilon 2 --model logistic_regression";
const ADD = 'althing data add "$NAME" patients.csv';
const ON_DATASET = `althing train --data "$NAME" ${QUICK}`;
const DECLARED = "--label died --features age --bounds age=18,100 --categories died=0,1";
const ADD_AT_HARBOR = `${HARBOR} data add "$NAME" harbor.csv --schema schema.yaml --publish`;
const ADD_AT_LAKESIDE = `${LAKESIDE} data add "$NAME" lakeside.csv --schema schema.yaml --publish`;
const APPROVE = 'job approve "$NAME" --wait 60 --yes';
const APPROVE_AT_OTHERS = `${HARBOR} ${APPROVE}; ${LAKESIDE} ${APPROVE}`;

let fleet: Fleet;

function awaitSchemas(count: number) {
	return ({ variables }: Shell) =>
		eventually(async () => {
			const { datasets } = await fleet.node(0).call("data.offers", {});
			expect(datasets.find(({ name }) => name === variables.NAME)?.holders).toHaveLength(count);
		});
}

/** Harbor submits a count, and the file `job` gets its ID once the first member has it. */
const SUBMIT_COUNT: Step = async (shell) => {
	const set = shell.variables.NAME!;
	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
	const { id } = await fleet
		.node(1)
		.call("job.submit", { spec: { name: set, technique: "query", data: { set }, query } });
	await fleet.node(0).untilJob(id, () => true);
	shell.write("job", id);
};

function proposeAtHarbor(name: string): Step {
	return (shell) =>
		void shell.start(`${HARBOR} train harbor.csv ${DECLARED} ${QUICK} --federation --name "${name}" --yes`);
}

const SCHEMAS: readonly Case[] = [
	{
		name: "a schema that is not published yet",
		mistake: `${ADD} --schema-from Harbor`,
		code: "data.not_found",
		remedy: (message) => [
			(shell) => Promise.all([shell.run(message.addFlag("--wait", "60")), shell.run(ADD_AT_HARBOR)]),
		],
	},
	{
		name: "a published schema that matches columns by position",
		before: [
			"cut -d, -f1,4,6 harbor.csv > cut.csv; mv cut.csv harbor.csv; cut -d, -f1,4,6 patients.csv > cut.csv; mv cut.csv patients.csv",
			(shell) => shell.setKey("schema.yaml", "features", { count: 2, bounds: [0, 100], scale: "unit" }),
			ADD_AT_HARBOR,
		],
		mistake: `${ADD} --schema-from Harbor --wait 60`,
		code: "data.bad_description",
		remedy: (message) => [`${ADD} ${message.find("--schema")} schema.yaml`],
	},
	{
		name: "showing a built-in schema as a dataset",
		before: [ADD_AT_HARBOR, awaitSchemas(1)],
		mistake: "althing data show simulated-trial",
		code: "data.not_found",
		remedy: (message) => [`${message.findCommand("data ls")} | grep "$NAME"`, 'althing data show "$NAME"'],
	},
	{
		name: "publishing a schema that looks measured",
		before: [
			// A measured number has the middle of its bounds for cells that are empty or unreadable.
			"sed -i -E 's/bounds: \\[([0-9]+), [0-9]+\\]/bounds: [0, 400], missing: 200, unreadable: missing/' schema.yaml",
			`${ADD} --schema schema.yaml --accept`,
		],
		mistake: 'althing data publish "$NAME"',
		code: "offers.measured_schema",
		remedy: (message) => [message.findCommand("data publish")],
	},
];

const APPROVING: readonly Case[] = [
	{
		name: "an option for a file, without the file",
		before: [proposeAtHarbor("$NAME")],
		mistake: `althing ${APPROVE} --stream`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--file", "patients.csv")],
	},
	{
		name: "a file with a code for missing values",
		before: [proposeAtHarbor("$NAME"), "sed -i -E '2,9s/^[0-9]+/999/' patients.csv"],
		mistake: `althing ${APPROVE} --file patients.csv`,
		code: "data.unlikely_values",
		remedy: (message) => [message.addFlag("--missing-values", message.find("age=999"))],
	},
	{
		name: "a proposal with the name of another dataset",
		before: [`${ADD} --schema schema.yaml; althing data rm "$NAME"`, proposeAtHarbor("$NAME")],
		mistake: `althing ${APPROVE} --file patients.csv`,
		code: "data.exists",
		remedy: (message) => [
			`${message.findCommand("job abort")} --data-dir "$SECOND"`,
			proposeAtHarbor("$NAME-new"),
			message.line.replace("$NAME", "$NAME-new"),
		],
	},
	{
		name: "a file for a job on a registered dataset",
		before: [`${ADD} --schema schema.yaml`, ADD_AT_HARBOR, ADD_AT_LAKESIDE, SUBMIT_COUNT],
		mistake: 'althing job approve "$(cat job)" --file patients.csv',
		code: "job.takes_no_file",
		remedy: (message) => [message.removeFlag("--file")],
	},
];

shortenTrainings();
beforeAll(async () => {
	const names = ["North", "Harbor", "Lakeside"];
	fleet = await Fleet.start(3, (index) => ({
		organization: names[index]!,
		policy: { autoApproveJobs: false },
	}));
	await fleet.found({ minimumCohort: 2, sumsOfTwo: true });
});
afterAll(() => fleet && endNodes(fleet));

function openShell(): Shell {
	const shell = openWithPatients(fleet.nodes);
	for (const name of ["harbor", "lakeside"]) shell.write(`${name}.csv`, generatePatients());
	return shell;
}

async function attempt(shell: Shell, line: string, code: string): Promise<Message> {
	const message = new Message(line, (await shell.attempt(line)).text);
	message.find(code);
	return message;
}

async function listJobs({ variables }: Shell) {
	return (await fleet.node(0).call("job.list", {})).jobs.filter(({ name }) => name === variables.NAME);
}

function awaitJob(shell: Shell) {
	return fleet.node(0).until("the job", async () => (await listJobs(shell))[0]);
}

describe("a member's schema", () => {
	followRemedies(SCHEMAS, openShell);

	it("under a misspelled name", async () => {
		const shell = openShell();
		await shell.run(`${ADD} --schema schema.yaml --publish`);
		const findOffers = (name: string) => fleet.node(0).call("data.offers", { name });
		const message = await provoke("data.not_found", () => findOffers("misspelled"));
		const listed = new Message("", await shell.run(message.findCommand("data ls")));
		expect((await findOffers(listed.find(shell.variables.NAME!))).datasets).toHaveLength(1);
	});
});

describe("approving a training", () => followRemedies(APPROVING, openShell));

describe("starting a training", () => {
	it("on a dataset that only other members have, and again before it has ended", async () => {
		const shell = openShell();
		await shell.run(`${ADD_AT_HARBOR}; ${ADD_AT_LAKESIDE}`);
		await awaitSchemas(2)(shell);
		const alone = await attempt(shell, `${ON_DATASET} --features age`, "data.not_found");
		const training = shell.run(alone.addFlag("--federation"));
		await awaitJob(shell);

		const repeated = await attempt(shell, 'althing train --again "$NAME"', "job.decided");
		await Promise.all([training, shell.run(repeated.findCommand("job watch")), shell.run(APPROVE_AT_OTHERS)]);
		await shell.run("test -f model/model-card.md");
	});

	it("on schemas that differ", async () => {
		const shell = openShell();
		await shell.run(`${ADD_AT_HARBOR}; sed s/100/99/ schema.yaml > other.yaml`);
		await shell.run(ADD_AT_LAKESIDE.replace("schema.yaml", "other.yaml"));
		await awaitSchemas(2)(shell);
		const message = await attempt(shell, `${ON_DATASET} --federation`, "job.schemas_differ");
		const plan = () =>
			fleet.node(0).call("train.plan", { data: shell.variables.NAME!, federation: true, epsilon: 2 });

		await shell.run(
			`${message.findCommand("data ls")} | grep age; ${LAKESIDE} data rm "$NAME"; ${ADD_AT_LAKESIDE}`,
		);
		expect(await eventually(plan)).toHaveProperty("hash");
	});

	/** Presses Ctrl-C while a proposal waits for the other members. */
	async function interruptProposal({ folder, variables }: Shell): Promise<Message> {
		const line = `train patients.csv ${DECLARED} ${QUICK} --federation --name ${variables.NAME} --yes`;
		const running = startCli(line.split(" "), {
			cwd: folder,
			env: { ALTHING_DATA_DIR: fleet.node(0).directory },
		});
		await running.noted("job approve");
		running.signal("SIGINT");
		const message = new Message(`althing ${line}`, (await running.ended).stderr);
		message.find("train.interrupted");
		return message;
	}

	it("interrupted, then repeated and stopped", async () => {
		const shell = openShell();
		await interruptProposal(shell);
		const { id } = await awaitJob(shell);
		const repeated = await interruptProposal(shell);
		expect(await listJobs(shell)).toMatchObject([{ id }]);

		await shell.run(repeated.findCommand("job abort"));
		await fleet.node(0).untilJob(id, ({ state }) => isEnd(state));
	});

	// The last case, because it restarts the node.
	followRemedies(
		[
			{
				name: "at a member whose node is stopped",
				before: [
					async (shell) => {
						shell.variables.ALTHING_PASSPHRASE = fleet.passphrase;
						await fleet.node(0).stop();
					},
				],
				mistake: `althing train patients.csv ${DECLARED} ${QUICK}`,
				code: "train.member",
				remedy: (message) => [`${message.findCommand("start")} --detach`, message.line],
				check: "test -f model/model-card.md",
			},
		],
		openShell,
	);
});
