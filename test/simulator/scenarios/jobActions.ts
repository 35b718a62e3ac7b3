/** How people register data, and submit and decide on jobs. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Site } from "../runtime/index.ts";
import { buildCount, buildTraining, generateTable, register } from "../runtime/samples.ts";
import type { JobRecord } from "./history.ts";
import { JOB_CHANCES } from "./kinds.ts";
import { listAwakeSites, MAIN_FILE, runCommand, type Stage, skip, waitFor } from "./stage.ts";

type Submission = JobRecord["step"];
type Decision = JobRecord["decisions"][number]["kind"];

export async function registerFile(stage: Stage, site: Site, name: string, file: string): Promise<void> {
	const index = stage.findIndex(site);
	const path = join(site.home, file);
	if (!existsSync(path)) site.writeFile(file, generateTable(index + (file === MAIN_FILE ? 1 : 101)));
	const record = { site: index, name, file, atMs: stage.simulation.nowMs, isAcknowledged: false };
	stage.history.datasets.push(record);
	await register(site, path, name);
	record.isAcknowledged = true;
}

export async function submitJob(
	stage: Stage,
	site: Site,
	step: Exclude<Submission, { kind: "trainFile" }>,
): Promise<void> {
	const spec = {
		...buildSpecification(step),
		name: `job-${step.label}`,
		data: { set: step.dataset },
		...(step.waitsForAll && { waitFor: "all" }),
	};
	const atMs = stage.simulation.nowMs;
	const { id } = await site.call("job.submit", { spec: spec as never });
	stage.history.jobs.push({ id, step, atMs, spec, decisions: [] });
}

function buildSpecification(step: Exclude<Submission, { kind: "trainFile" }>): Record<string, unknown> {
	const { epsilon } = step;
	const exact = { mechanism: "none" };
	if (step.kind === "train") {
		const training = buildTraining({ rounds: step.rounds, epsilon });
		if (epsilon !== undefined) return training;
		return { ...training, training: { algorithm: "fedavg", rounds: step.rounds }, privacy: exact };
	}
	if (step.kind === "query") return buildCount({ epsilon });
	const privacy = epsilon === undefined ? exact : { mechanism: "distributed_gaussian", epsilon, delta: 1e-7 };
	return { technique: "study", privacy, analyses: [{ kind: "table_one", columns: ["age"] }] };
}

/** Resolves when the partners have answered. The command itself goes on until the job ends. */
export async function trainOnFile(
	stage: Stage,
	site: Site,
	step: Extract<Submission, { kind: "trainFile" }>,
): Promise<void> {
	const { simulation, history } = stage;
	const atMs = simulation.nowMs;
	const flags = ["--label", "ill", "--epsilon", `${step.epsilon}`, "--model", "logistic_regression"];
	flags.push(
		"--output",
		join(site.home, `model-${step.label}`),
		...(step.ignore ? ["--ignore", step.ignore] : []),
	);
	const listJobs = async () => (await site.call("job.list", {})).jobs;
	const known = new Set((await listJobs()).map(({ id }) => id));
	let failure: unknown;
	runCommand(site, "train", join(site.home, MAIN_FILE), "--federation", "--yes", ...flags).catch((error) => {
		failure = error;
	});

	const { proposed } = await waitFor(stage, "the proposal", async () => {
		const isNew = (id: string) => !known.has(id) && !history.jobs.some((job) => job.id === id);
		const proposed = (await listJobs()).find(({ id, proposer }) => proposer === site.peer && isNew(id));
		return (proposed !== undefined || failure !== undefined) && { proposed };
	});
	if (proposed === undefined) throw failure;
	const job: JobRecord = { id: proposed.id, step, atMs, decisions: [] };
	history.jobs.push(job);
	const partners = listAwakeSites(stage).filter((partner) => partner !== site);
	await awaitAll(partners.map((partner) => decide(stage, partner, "approve", step.label)));
}

export async function decide(stage: Stage, site: Site, kind: Decision, label: number): Promise<void> {
	const { history, simulation } = stage;
	const findJob = () => history.jobs.find(({ step }) => step.label === label);
	const submission = history.actions.find(
		({ step }) => step.kind in JOB_CHANCES && "label" in step && step.label === label,
	);
	if (submission === undefined) skip("The job is not in the scenario.");
	await waitFor(
		stage,
		"the submission",
		async () => findJob() !== undefined || submission.outcome !== "pending",
	);
	const job = findJob() ?? skip("The job was not submitted.");
	await waitFor(stage, "the job to arrive", () => site.call("job.show", { job: job.id }));

	const decision = { site: stage.findIndex(site), kind, atMs: simulation.nowMs, isAcknowledged: false };
	job.decisions.push(decision);
	if (kind !== "approve") await site.call(`job.${kind}`, { job: job.id, reason: "We changed our minds." });
	else if (job.step.kind !== "trainFile") await site.call("job.approve", { job: job.id });
	else await runCommand(site, "job", "approve", job.id, "--file", join(site.home, MAIN_FILE));
	decision.isAcknowledged = true;
}

/** Waits for all, and then throws the first error. */
export async function awaitAll(works: readonly Promise<unknown>[]): Promise<void> {
	for (const result of await Promise.allSettled(works)) if (result.status === "rejected") throw result.reason;
}
