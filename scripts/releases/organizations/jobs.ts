/** Runs the jobs whose stored state a release's record contains. Each round adds to the size of the archive. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Fleet, FleetNode } from "#test/daemon/fleet.ts";

const FEATURES = ["age", "sex"];
const JOB_LIMIT_MS = 600_000;

const STUDY = {
	name: "study",
	technique: "study",
	revision: 5,
	data: { set: "visits" },
	privacy: { mechanism: "none" },
	analyses: [
		{ kind: "table_one", by: "sex", columns: ["died"], fisher: ["died"] },
		{ kind: "cox", formula: "Surv(days, died) ~ age + sex" },
		{ kind: "two_by_two", formula: "died ~ sex" },
		// This one has a warning, and the next one is refused.
		{ kind: "kaplan_meier", time: "days", event: "died", step: 1000 },
		{ kind: "glm", formula: "died ~ age + I(2 * age)" },
	],
};

const INTERRUPTED = {
	name: "interrupted",
	technique: "federated_learning",
	data: { set: "visits", features: FEATURES },
	model: { kind: "logistic_regression" },
	training: { algorithm: "fedsgd", rounds: 30, serverLearningRate: 1, expectedBatch: 60 },
	privacy: {
		mechanism: "distributed_gaussian",
		epsilon: 3,
		delta: 1e-6,
		clippingNorm: 1,
		samplingRate: 0.25,
	},
};

/** @returns the ID of the job that waits for this node's approval */
function untilAsked(node: FleetNode): Promise<string> {
	return node.until("a job to approve", async () => {
		const { jobs } = await node.call("job.list", {});
		return jobs.find(({ state, decision }) => state === "proposed" && decision === "pending")?.id;
	});
}

/** Submits a job at the first node, approves it at the others, and returns its ID. */
async function submit(
	{ nodes: [proposer, ...others] }: Fleet,
	spec: Record<string, unknown>,
): Promise<string> {
	const { id: job } = await proposer!.call("job.submit", { spec });
	for (const node of others) await node.call("job.approve", { job: await untilAsked(node) });
	return job;
}

/** Completes a repeated training, a federated training without noise from files, a validation of its model, and a study. */
export async function completeJobs(fleet: Fleet, program: string): Promise<void> {
	const runCommand = ({ directory }: FleetNode, command: string) =>
		promisify(execFile)(process.execPath, [program, "--data-dir", directory, ...command.split(" ")], {
			cwd: directory,
			timeout: JOB_LIMIT_MS,
		});

	async function untilCompleted(job: string): Promise<void> {
		const [{ name }] = await Promise.all([
			fleet.node(0).untilCompleted(job, JOB_LIMIT_MS),
			...fleet.nodes.slice(1).map((node) => node.untilCompleted(job, JOB_LIMIT_MS)),
		]);
		console.log(`ran ${name}`);
	}

	/** The other members approve with their own file. The proposer's command follows the job to its end. */
	async function runWithFiles(command: string, file: string): Promise<string> {
		const approvals = fleet.nodes.slice(1).map(async (node) => {
			const job = await untilAsked(node);
			await runCommand(node, `job approve ${job} --file ${file}`);
		});
		await Promise.all([runCommand(fleet.node(0), command), ...approvals]);

		const { jobs } = await fleet.node(0).call("job.list", {});
		await untilCompleted(jobs[0]!.id);
		return jobs[0]!.id;
	}

	const training = `--label ill --features ${FEATURES} --exact`;
	// One organization repeats a training of its own, because a second federated training would not fit in the archive.
	await runCommand(fleet.node(0), `train own.csv ${training} --output ../first`);
	const [own] = (await fleet.node(0).call("data.list", {})).datasets.filter(({ name }) => name !== "visits");
	await runCommand(fleet.node(0), `train --again ${own!.name} march.csv --output ../second`);

	const model = await runWithFiles(
		`train patients.csv ${training} --federation --name patients --output ../joint`,
		"patients.csv",
	);
	await runWithFiles(`model evaluate ${model} --data spring.csv --exact --federation`, "spring.csv");
	await untilCompleted(await submit(fleet, STUDY));
}

/** Starts a private training, and ends all nodes during it. The second node is killed, and the others are stopped. */
export async function interruptJob(fleet: Fleet): Promise<void> {
	const job = await submit(fleet, INTERRUPTED);
	await fleet.node(1).untilEvent("job.round", (event) => event.job === job && Number(event.data.round) >= 5);
	await fleet.node(1).kill();
	await Promise.all(fleet.nodes.map((node) => node.stop()));
}
