/** Restores at startup the jobs that are not closed. A job that cannot or must not continue fails, and the node starts. */
import { AlthingError } from "../../crypto/error.ts";
import { isCurrentProposal, type JobProposal, proposalAmong } from "../../protocols/agreement/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { isStoreFailure } from "../store/index.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { specOf } from "./runtime/agreementRecords.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import { detectOtherVersion } from "./runtime/otherVersion.ts";
import { detectOwnDeparture } from "./runtime/ownDeparture.ts";
import type { SharedParts } from "./sharedParts.ts";
import { CrashCounts, MAX_CRASHES } from "./state/crashCounts.ts";

const AGREEMENT = "agreement/";

interface Parts extends Pick<SharedParts, "states" | "closed" | "history" | "slots" | "setAside"> {
	/** The errors of the jobs whose charges and rounds could not be reconciled with the journal, by job id. */
	readonly unrecovered: ReadonlyMap<string, unknown>;
	/** Creates and opens a job's runtime. */
	readonly take: (proposal: JobProposal, records: readonly Uint8Array[]) => JobRuntime;
	/** Starts receiving messages. */
	readonly listen: () => void;
}

interface StoredJob {
	readonly jobId: string;
	readonly proposal: JobProposal;
	readonly records: readonly Uint8Array[];
	readonly halt: AlthingError | undefined;
}

/** @throws AlthingError only if the store has failed */
export async function restoreJobs(options: JobsOptions, parts: Parts): Promise<void> {
	const crashes = new CrashCounts(options.store);
	// Every count is durable before any job runs, because the next crash may come at once.
	const stored = await readJobs(options, parts, crashes);
	if (options.of === "federation") await shelveForgotten(options, parts);

	// All jobs open in one step, so that none takes another's slot. Listening earlier would let a message start a
	// job afresh, without its write-ahead records.
	const restored = stored.map((job) =>
		restoreJob(job, options, parts).catch((error: unknown) => setAside(job.jobId, error, options, parts)),
	);
	parts.listen();
	await Promise.all(restored);

	for (const { jobId, halt } of stored)
		if (halt !== undefined && parts.states.isStopped(jobId)) await crashes.clear(jobId);
}

/** A crash or an upgrade leaves the records of pruned proposals in the start-up state. */
async function shelveForgotten({ records }: JobsOptions, { states, closed }: Parts): Promise<void> {
	const jobIds = [...records.keys()].flatMap((kind) =>
		kind.startsWith(AGREEMENT) ? kind.slice(AGREEMENT.length) : [],
	);
	await Promise.all(jobIds.filter((id) => states.isForgotten(id)).map((id) => closed.shelveForgotten(id)));
}

async function readJobs(options: JobsOptions, parts: Parts, crashes: CrashCounts): Promise<StoredJob[]> {
	const stored: StoredJob[] = [];
	for (const [kind, records] of options.records) {
		const jobId = kind.slice(AGREEMENT.length);
		if (!kind.startsWith(AGREEMENT) || parts.states.isForgotten(jobId)) continue;

		try {
			const proposal = proposalAmong(records);
			// The journal may also hold single-organization jobs, and jobs of another federation.
			if (proposal?.federationId !== options.federationId) continue;
			stored.push({
				jobId,
				proposal,
				records,
				halt: await decideHalt({ jobId, proposal }, options, parts, crashes),
			});
		} catch (error) {
			if (isStoreFailure(error) || (await belongsHere(jobId, records, options)))
				await setAside(jobId, error, options, parts);
		}
	}
	return stored;
}

/** Whether a job belongs to this runner. If its proposal is unreadable, the audit log tells. */
async function belongsHere(
	job: string,
	records: readonly Uint8Array[],
	{ store, of, federationId }: JobsOptions,
): Promise<boolean> {
	try {
		return proposalAmong(records)?.federationId === federationId;
	} catch {
		const [proposed] = await store.audit.latest(1, { types: ["job.proposed"], job });
		return proposed?.facts.federationId === (of === "federation" ? federationId : undefined);
	}
}

/** Counts a crash during the job, and returns the reason to halt it, if there is one. */
async function decideHalt(
	{ jobId, proposal }: Pick<StoredJob, "jobId" | "proposal">,
	{ startup, siteStates, self, charter }: JobsOptions,
	{ states, history }: Parts,
	crashes: CrashCounts,
): Promise<AlthingError | undefined> {
	const ending = detectOtherVersion(proposal) ?? detectOwnDeparture({ self, charter });
	if (ending !== undefined && !states.hasEnded(jobId)) return ending;

	if (!startup?.isAfterCrash) await crashes.clear(jobId);
	if (!startup?.isAfterCrash && !startup?.haltsJobs) return undefined;

	// Every start personalizes a completed job's model, until that has succeeded.
	const isPersonalizing =
		states.of(jobId) === "completed" &&
		traitsOf(specOf(proposal)).personalizes &&
		!(await siteStates.finished(jobId));
	const remedy = isPersonalizing
		? "stop and start the node to personalize the model"
		: "run `althing job resume` or `althing job abort`";
	const haltFor = (why: string) =>
		new AlthingError(
			"job.halted",
			`The job was halted, because ${why}. Check the node's log, then ${remedy}.`,
		);

	if (states.hasEnded(jobId) && !isPersonalizing) return undefined;
	if (startup.haltsJobs) return haltFor("the node was started with --halt-jobs");
	if (!states.isRunning(jobId) && !isPersonalizing) return undefined;

	const count = await crashes.count(jobId, await history.roundsOver(jobId));
	return count < MAX_CRASHES
		? undefined
		: haltFor(`the node crashed ${count} times in a row while it was running`);
}

async function restoreJob(
	{ jobId, proposal, records, halt }: StoredJob,
	{ nowMs }: JobsOptions,
	{ take, unrecovered, states, slots }: Parts,
): Promise<void> {
	const job = take(proposal, records);
	// The abort may not have reached the agreement, which ignores a repetition.
	if (states.of(jobId) === "aborted") job.abort(states.reasonOf(jobId) ?? "");

	const isUnderWay = job.isInvolved || job.agreement.isOpen || !isCurrentProposal(proposal);
	if (unrecovered.has(jobId)) await job.failUntilRestart(unrecovered.get(jobId));
	else if (halt !== undefined && isUnderWay) await job.fail(halt);
	// The other members keep their slots for the jobs that were running, so those come first.
	else if (states.isRunning(jobId)) slots.enter(job, nowMs());
}

async function setAside(jobId: string, error: unknown, { log }: JobsOptions, parts: Parts): Promise<void> {
	if (isStoreFailure(error)) throw error;

	log.error({ job: jobId, err: error }, "could not restore a job from the journal");
	await parts.setAside.add(jobId);
}
