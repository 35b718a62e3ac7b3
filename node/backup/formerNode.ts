/**
 * Reads the jobs of a backup. A job's result exists only as its protocol's records, which a restored node must not have.
 * So the node's own job runners open a copy of the store, without a network, and the copy is then thrown away.
 */
import { hasCode } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { RELEASE_READERS } from "../../protocols/runReleases.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { ChargeRequest } from "../../src/privacy/budget/charges.ts";
import type { JobSummary, RoundView } from "../api/jobs/jobs.ts";
import { parseConfig } from "../config/loadConfig.ts";
import { createContext, type NodeContext } from "../daemon/context.ts";
import { type LocalParts, openData, openTrainers, startWorkers } from "../daemon/data.ts";
import { createOfflineScope, openJobs, ownScope } from "../daemon/jobs.ts";
import { openCheckpoints, startNodeEntries } from "../daemon/storage.ts";
import { namesIn } from "../federation/roster.ts";
import { storedChain } from "../federation/storedChain.ts";
import type { FormerJob } from "../jobs/formerJobs.ts";
import type { Jobs } from "../jobs/jobs.ts";
import { AGREEMENT } from "../jobs/runtime/agreementRecords.ts";
import { mayHaveExactResult } from "../jobs/runtime/exactResults.ts";
import { hasExactResult } from "../jobs/runtime/jobDisclosure.ts";
import type { JobRuntime } from "../jobs/runtime/jobRuntime.ts";
import { JobStates } from "../jobs/state/jobStates.ts";
import { RoundHistory } from "../jobs/state/roundHistory.ts";
import type { Keystore } from "../keystore/keystore.ts";
import { EXIT } from "../lifecycle/exitCodes.ts";
import { createLogger } from "../logging/logger.ts";
import { Connector } from "../outbound/connector.ts";
import type { Store } from "../store/index.ts";
import { TRAINERS } from "../trainers/approvals.ts";
import { priceOwnJob } from "./ownJobs.ts";

/** Why an unfinished job has failed, by what became of its node. */
export const UNFINISHED = {
	restored:
		"The job had not finished on this node when its backup was taken, and a restored node resumes no job. Ask the other participants for its outcome.",
	abandoned: "The job had not finished when this node abandoned its federation.",
};

type Ending = keyof typeof UNFINISHED;

/** A damaged job has no details, or its result may be incomplete. */
type ReadJob = FormerJob & { readonly isDamaged: boolean };

export interface FormerNode {
	readonly jobs: readonly ReadJob[];
	/** Those among them that had not ended, and are now failed. */
	readonly unfinished: readonly JobSummary[];
	/** The charges that bring the unfinished jobs of this organization alone to their whole cost. */
	readonly unpaid: readonly ChargeRequest[];
	/** The federation's current and former members, by peer id. */
	readonly names: ReadonlyMap<PeerId, string>;
}

/**
 * @param directories `scratch` holds only `store`, and is to be discarded afterwards. Results name files in `restored`.
 * @param ending an abandoned federation leaves the organization's own jobs as they are, so those are not read
 * @throws AlthingError `store.*`
 */
export async function readFormerNode(
	directories: { readonly scratch: string; readonly restored: string },
	store: Store,
	secrets: Keystore,
	ending: Ending = "restored",
): Promise<FormerNode> {
	const fatal = Promise.withResolvers<never>();
	const node = await offlineContext(directories.scratch, store, secrets, fatal.reject);
	const parts = new AsyncDisposableStack();
	const reading = openLocalParts(node, store, parts).then((local) =>
		readJobs({ ...node, directory: directories.restored }, local, parts, ending),
	);
	return Promise.race([reading, fatal.promise]).finally(() => parts.disposeAsync());
}

/** Uses the default configuration, because the old one may name files and services that this machine lacks. */
async function offlineContext(
	directory: string,
	store: Store,
	secrets: Keystore,
	fail: (error: unknown) => void,
): Promise<NodeContext> {
	const [started] = await store.audit.latest(1, { types: ["node.started"] });
	const organization = { name: started?.facts.organization ?? "This organization" };
	const config = parseConfig(JSON.stringify({ organization }), "the default configuration");
	const connector = await Connector.open(directory, config.outbound);
	const end = async (cause: unknown) => {
		fail(cause);
		return EXIT.internalError;
	};
	const log = createLogger({ level: "silent" });
	return createContext(
		{
			directory,
			config,
			log,
			space: store.space,
			connector,
			certificate: undefined,
			secrets,
			haltsJobs: true,
		},
		{ fail: end, stop: end },
	);
}

async function openLocalParts(
	node: NodeContext,
	store: Store,
	parts: AsyncDisposableStack,
): Promise<LocalParts> {
	const started = <Part extends { stop(): Promise<unknown> }>(part: Part) =>
		parts.adopt(part, async () => void (await part.stop()));

	// A restore must not run the operator's code.
	const approvals = store.collection(TRAINERS);
	for (const name of await Array.fromAsync(approvals.keys())) await approvals.delete(name);

	const entries = started(await startNodeEntries(node, store));
	const auditProofs = started(await openCheckpoints(node, store));
	const pool = started(startWorkers(node));
	const data = started(await openData(node, { store, entries, pool, auditProofs }));
	// Nor must it accept trainers from other machines.
	const config = { ...node.config, trainers: undefined };
	const trainers = started(await openTrainers({ ...node, config }, store, data));
	return { store, entries, auditProofs, pool, data, trainers };
}

async function readJobs(
	node: NodeContext,
	local: LocalParts,
	parts: AsyncDisposableStack,
	ending: Ending,
): Promise<FormerNode> {
	const { records } = local.data;
	const states = await JobStates.open(local.store, node.clock.nowMs);
	const unfinished = [...records.keys()]
		.flatMap((kind) => (kind.startsWith(`${AGREEMENT}/`) ? kind.slice(AGREEMENT.length + 1) : []))
		.filter((jobId) => !states.hasEnded(jobId) && !states.isForgotten(jobId));
	await Promise.all(unfinished.map((jobId) => states.set({ jobId }, "failed", UNFINISHED[ending])));

	const chain = storedChain(records);
	const scopes = ending === "restored" ? [ownScope(node)] : [];
	if (chain !== undefined) scopes.push(createOfflineScope(node.self.peer, chain));

	const jobs: ReadJob[] = [];
	const unpaid: ChargeRequest[] = [];
	for (const scope of scopes) {
		const runner = parts.adopt(await openJobs(node, local, scope), (opened) => opened.stop());
		for (const listed of await runner.list()) {
			if (scope.of === "organization" && unfinished.includes(listed.id))
				unpaid.push(...(await priceOwnJob(runner, listed.id, local)));
			jobs.push({
				...(await readJob(runner, listed, local)),
				self: node.self.peer,
				...(scope.of === "federation" && { federation: scope.charter().federation }),
				knownSince: states.knownSince(listed.id),
			});
		}
	}
	return {
		jobs,
		unpaid,
		unfinished: jobs.map(({ summary }) => summary).filter(({ id }) => unfinished.includes(id)),
		names: chain === undefined ? new Map([[node.self.peer, node.config.organization.name]]) : namesIn(chain),
	};
}

/** The rounds were rebuilt from the journal, and lack charges without a recorded execution. */
async function completeRounds(
	{ jobId, spec, self }: JobRuntime,
	isCompleted: boolean,
	{ store, data }: LocalParts,
): Promise<void> {
	const { run, promise } = traitsOf(spec);
	const history = new RoundHistory(store, "federation");
	if (run === "gossip" && isCompleted && (await history.roundsOver(jobId)) === 0) {
		// Earlier releases journaled only that a round happened. A job without rounds would show no model.
		const read = RELEASE_READERS.get(`${run}/`)?.();
		const records = await Array.fromAsync(store.journal.replay(`${run}/${jobId}`));
		const released = records.flatMap(({ body }) => read?.(body)?.round ?? []);
		await history.complete(
			jobId,
			released.map((round) => ({ round, attempt: 0, survivors: [self], metrics: {} })),
		);
	}
	const rounds = await history.of(jobId);

	const last = rounds.at(-1);
	if (isCompleted && promise !== undefined && last !== undefined) {
		last.epsilonSpent = await data.budgets.spentBy(spec.data.set, jobId, promise);
		await history.put(jobId, last);
		// A vertical job records its first execution rounds after its charge. An epsilon of 0 would understate those.
		const firstPaid = rounds.findIndex(({ epsilonSpent }) => epsilonSpent > 0);
		for (const round of spec.technique === "vertical_learning" ? rounds.slice(0, Math.max(0, firstPaid)) : [])
			await history.put(jobId, { ...round, epsilonSpent: (rounds[firstPaid] as RoundView).epsilonSpent });
	}
}

async function readJob(runner: Jobs, listed: JobSummary, local: LocalParts): Promise<Omit<ReadJob, "self">> {
	try {
		const job = await runner.open(listed.id);
		await completeRounds(job, listed.state === "completed", local);
		const detail = await runner.show({ job: listed.id });
		return {
			summary: await runner.status({ job: listed.id }),
			detail,
			isDamaged: job.lastError !== undefined,
			spec: job.proposal.spec,
			mayHaveExactResult: mayHaveExactResult(job),
			hasExactResult: hasExactResult(job),
		};
	} catch (error) {
		if (!hasCode(error, "job.unreadable")) throw error;
		const mayHave = listed.decision !== "rejected";
		return { summary: listed, isDamaged: true, mayHaveExactResult: mayHave, hasExactResult: mayHave };
	}
}
