/**
 * Collects the evidence of releases from the node's durable records, other than the ledger, for the ledger
 * audit.
 */

import { z } from "zod";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { roundsReleased } from "../../protocols/gossip/index.ts";
import { appliedIn, CompleteStages } from "../../protocols/mpc/index.ts";
import { paidAnswerIn } from "../../protocols/psi/index.ts";
import { CertifiedRounds } from "../../protocols/training/certifiedRounds.ts";
import { decodeWriteAhead } from "../../protocols/training/writeAhead.ts";
import { privacyEventSchema } from "../../src/privacy/accounting/eventSchema.ts";
import type {
	CertifiedRound,
	DeadAttempt,
	Executed,
	RecordedExecution,
} from "../../src/privacy/budget/audit.ts";
import { ENTRY_KIND } from "../store/auditLog/tiles.ts";
import { CHANGE_KIND, decodeChange, type Store } from "../store/index.ts";
import { ALONE, decodeReleased } from "../store/jobRecords/centralRounds.ts";
import { hasCohorts } from "../store/jobRecords/cohortJobs.ts";
import { linesOf } from "../store/journal.ts";
import { BUDGET_KIND } from "./ledgerRecords.ts";
import { decodeProofs, PROOFS_KIND } from "./restoredProofs.ts";

/** The journal kind of training records. Each kind below is followed by a job ID. */
export const TRAINING = "training/";
/** Job proposals and the responses to them. */
const AGREEMENT = "agreement/";
/** The models that this node released in gossip jobs. */
const GOSSIP = "gossip/";
/** MPC jobs. */
const MPC = "mpc/";
/** PSI jobs. */
const PSI = "psi/";
/** Training jobs with secret-shared updates. */
const ON_SHARES = "training_on_shares/";
const RELEASED = { outcome: "released", attempt: 0, included: true, evaluated: false } as const;

/** The fields of a recorded execution that the audit needs. */
const executionSchema = z.object({ parameters: z.object({ event: z.unknown() }) });

/**
 * Reads all evidence in one pass over the journal. The index encrypts each execution separately, so reading
 * from it would be several times slower.
 * @param self this node's peer ID
 */
export async function readExecuted(
	store: Pick<Store, "journal" | "jobs" | "mechanismExecutions">,
	self: PeerId,
): Promise<Executed> {
	const rounds: CertifiedRound[] = [];
	const dead: DeadAttempt[] = [];
	const readers = new Map<string, CertifiedRounds>();
	const withCohorts = new Set<string>();
	const computations = new Map<string, CompleteStages>();
	const privacyOf = new Map<string, boolean>();
	const isPrivate = async (jobId: string): Promise<boolean> => {
		// A job without a record is treated as private, so its rounds must be paid for.
		const known =
			privacyOf.get(jobId) ?? (await store.jobs.get(jobId))?.privacyParameters.mechanism !== "none";
		privacyOf.set(jobId, known);
		return known;
	};
	const executions = new Map<string, RecordedExecution>();
	let ledgerEntries = 0;
	let entriesWithoutProofs = 0;
	let restoreKeptProofs = false;
	for await (const { kind, body } of store.journal.replay()) {
		if (kind === BUDGET_KIND) ledgerEntries++;
		if (kind === ENTRY_KIND && logsRestore(body) && !restoreKeptProofs) entriesWithoutProofs = ledgerEntries;
		if (kind === PROOFS_KIND) {
			// A restore writes these after the entries of all earlier restores, and drops their proofs.
			const proofs = decodeProofs(body);
			rounds.push(...proofs.rounds);
			dead.push(...proofs.dead);
			({ entriesWithoutProofs } = proofs);
			restoreKeptProofs = true;
			continue;
		}
		if (kind === CHANGE_KIND) {
			const { collection, key: chargeId, value } = decodeChange(body);
			if (collection !== store.mechanismExecutions.name) continue;
			if (value === undefined) executions.delete(chargeId);
			else executions.set(chargeId, { chargeId, ...eventOf(value) });
			continue;
		}
		if (kind.startsWith(AGREEMENT)) {
			if (hasCohorts([body])) withCohorts.add(kind.slice(AGREEMENT.length));
			continue;
		}
		if (kind.startsWith(GOSSIP)) {
			const jobId = kind.slice(GOSSIP.length);
			for (const round of roundsReleased([body]))
				rounds.push({ ...RELEASED, jobId, round, isPrivate: await isPrivate(jobId) });
			continue;
		}
		if (kind.startsWith(ALONE)) {
			const jobId = kind.slice(ALONE.length);
			const { round, attempt, metrics } = decodeReleased(body);
			const evaluated = Object.keys(metrics).length > 0;
			rounds.push({ ...RELEASED, jobId, round, attempt, evaluated, isPrivate: true });
			// A round is retried only if no earlier attempt recorded a release.
			for (let earlier = 0; earlier < attempt; earlier++) dead.push({ jobId, round, attempt: earlier });
			continue;
		}
		if (kind.startsWith(MPC)) {
			const jobId = kind.slice(MPC.length);
			const complete = computations.get(jobId) ?? new CompleteStages();
			computations.set(jobId, complete);
			const stage = complete.take(body);
			if (stage?.attempt === undefined) continue;
			const { stage: round, attempt } = stage;
			rounds.push({ ...RELEASED, jobId, round, attempt, othersUnopened: true, isPrivate: true });
			// All parties have stored this attempt, so no other attempt will be revealed.
			for (let earlier = 0; earlier < attempt; earlier++) dead.push({ jobId, round, attempt: earlier });
			continue;
		}
		if (kind.startsWith(PSI)) {
			const attempt = paidAnswerIn(body);
			const jobId = kind.slice(PSI.length);
			if (attempt !== undefined) rounds.push({ ...RELEASED, jobId, round: 0, attempt, isPrivate: true });
			continue;
		}
		if (kind.startsWith(ON_SHARES)) {
			const jobId = kind.slice(ON_SHARES.length);
			const applied = appliedIn(body);
			if (applied === undefined) continue;
			const { round, attempt, metrics } = applied;
			const evaluated = Object.keys(metrics).length > 0;
			rounds.push({
				...RELEASED,
				jobId,
				round,
				attempt,
				evaluated,
				isPrivate: await isPrivate(jobId),
			});
			continue;
		}
		if (!kind.startsWith(TRAINING)) continue;
		const jobId = kind.slice(TRAINING.length);
		const certified = readers.get(jobId) ?? new CertifiedRounds(withCohorts.has(jobId));
		readers.set(jobId, certified);
		for (const { content, opened, unopened } of certified.take(decodeWriteAhead(body))) {
			const { round, outcome, survivors, metrics } = content;
			for (const attempt of unopened) dead.push({ jobId, round, attempt });
			rounds.push({
				jobId,
				round,
				outcome,
				...(opened === undefined ? {} : { attempt: opened, othersUnopened: true }),
				included: survivors.includes(self),
				evaluated: Object.keys(metrics).length > 0,
				isPrivate: await isPrivate(jobId),
			});
		}
	}
	return { rounds, dead, executions: [...executions.values()], entriesWithoutProofs };
}

/** Whether a batch of audit entries includes a restore. A byte search avoids parsing most batches. */
function logsRestore(body: Uint8Array): boolean {
	const type = "backup.restored";
	if (!Buffer.from(body.buffer, body.byteOffset, body.length).includes(type)) return false;
	return linesOf(body).some((line) => JSON.parse(Buffer.from(line).toString()).type === type);
}

/** Returns the execution's event, if the record stored one. */
function eventOf(execution: unknown): Pick<RecordedExecution, "event"> {
	const known = executionSchema.safeParse(execution);
	const event = privacyEventSchema.safeParse(known.data?.parameters.event);
	return event.success ? { event: event.data } : {};
}
