/**
 * Collects the evidence of releases from the node's durable records, other than the ledger, for the ledger
 * audit.
 */

import { z } from "zod";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { ReleaseReader } from "../../protocols/releaseReader.ts";
import { RELEASE_READERS } from "../../protocols/runReleases.ts";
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
import type { Store } from "../store/index.ts";
import { ALONE, decodeReleased } from "../store/jobRecords/centralRounds.ts";
import { hasCohorts } from "../store/jobRecords/cohortJobs.ts";
import { type JournalRecord, linesOf } from "../store/journal.ts";
import { CHANGE_KIND, decodeChange } from "../store/reconcile.ts";
import { BUDGET_KIND } from "./ledgerRecords.ts";
import { decodeProofs, PROOFS_KIND } from "./restoredProofs.ts";

/** The journal kind of training records. Each kind below is followed by a job ID. */
export const TRAINING = "training/";
/** Job proposals and the responses to them. */
const AGREEMENT = "agreement/";
const JOB_KINDS: ReadonlySet<string> = new Set([TRAINING, AGREEMENT, ALONE, ...RELEASE_READERS.keys()]);
/** The collections that hold evidence, by job ID and by charge ID. */
const JOBS = "jobs";
const EXECUTIONS = "mechanism-executions";
const RELEASED = { outcome: "released", attempt: 0, included: true, evaluated: false } as const;

/** The fields of a recorded execution and of a job that the audit needs. */
const executionSchema = z.object({ parameters: z.object({ event: z.unknown() }) });
const withoutNoiseSchema = z.object({ privacyParameters: z.object({ mechanism: z.literal("none") }) });

type Written = Pick<JournalRecord, "kind" | "body">;
/** A round whose `isPrivate` is absent if it depends on the job's record, which may come later. */
type ReadRound = Omit<CertifiedRound, "isPrivate"> & { readonly isPrivate?: boolean };

/**
 * Reads all evidence in one pass over the journal. The index encrypts each execution separately, so reading
 * from it would be several times slower.
 * @param self this node's peer ID
 */
export async function readExecuted(store: Pick<Store, "journal">, self: PeerId): Promise<Executed> {
	const reader = new ExecutedReader(self);
	for await (const record of store.journal.replay()) reader.take(record);
	return reader.executed;
}

/** Returns the IDs of the jobs and charges about which {@link ExecutedReader} may learn from a record. */
export function idsInEvidence({ kind, body }: Written): string[] {
	if (kind === PROOFS_KIND) {
		const { rounds, dead } = decodeProofs(body);
		return [...new Set([...rounds, ...dead].map(({ jobId }) => jobId))];
	}
	if (kind === CHANGE_KIND) {
		const { collection, key } = decodeChange(body);
		return collection === JOBS || collection === EXECUTIONS ? [key] : [];
	}
	const [family, jobId] = splitKind(kind);
	return JOB_KINDS.has(family) ? [jobId] : [];
}

/** Whether a restore wrote this record, which changes what the earlier ones have to prove. */
export function marksRestore({ kind, body }: Written): boolean {
	if (kind !== ENTRY_KIND) return kind === PROOFS_KIND;

	// A byte search avoids parsing most batches of entries.
	const type = "backup.restored";
	if (!Buffer.from(body.buffer, body.byteOffset, body.length).includes(type)) return false;
	return linesOf(body).some((line) => JSON.parse(Buffer.from(line).toString()).type === type);
}

/** Consumes journal records in order: all of them, or all that concern some jobs. */
export class ExecutedReader {
	readonly #self: PeerId;
	readonly #rounds: ReadRound[] = [];
	readonly #dead: DeadAttempt[] = [];
	readonly #executions = new Map<string, RecordedExecution>();
	readonly #trainings = new Map<string, CertifiedRounds>();
	/** By record kind. */
	readonly #readers = new Map<string, ReleaseReader | undefined>();
	readonly #withCohorts = new Set<string>();
	/** A job without a record is treated as private, so its rounds must be paid for. */
	readonly #withoutNoise = new Set<string>();
	#ledgerEntries = 0;
	#entriesWithoutProofs = 0;
	#restoreKeptProofs = false;

	/** @param self this node's peer ID */
	constructor(self: PeerId) {
		this.#self = self;
	}

	get executed(): Executed {
		return {
			rounds: this.#rounds.map((round) => ({ isPrivate: !this.#withoutNoise.has(round.jobId), ...round })),
			dead: this.#dead,
			executions: [...this.#executions.values()],
			entriesWithoutProofs: this.#entriesWithoutProofs,
		};
	}

	/** @throws AlthingError if the record cannot be decoded */
	take({ kind, body }: Written): void {
		const [family, jobId] = splitKind(kind);
		// Copied, because a view would keep its whole journal block in memory.
		if (JOB_KINDS.has(family)) this.#takeOfJob(family, jobId, new Uint8Array(body));
		else if (kind === BUDGET_KIND) this.#ledgerEntries++;
		else if (kind === CHANGE_KIND) this.#takeChange(body);
		else if (kind === PROOFS_KIND) this.#takeProofs(body);
		else if (!this.#restoreKeptProofs && marksRestore({ kind, body }))
			this.#entriesWithoutProofs = this.#ledgerEntries;
	}

	/** A restore writes these after the entries of all earlier restores, and drops their proofs. */
	#takeProofs(body: Uint8Array): void {
		const { rounds, dead, entriesWithoutProofs } = decodeProofs(body);
		this.#rounds.push(...rounds);
		this.#dead.push(...dead);
		this.#entriesWithoutProofs = entriesWithoutProofs;
		this.#restoreKeptProofs = true;
	}

	#takeChange(body: Uint8Array): void {
		const { collection, key, value } = decodeChange(body);
		if (collection === JOBS) {
			if (withoutNoiseSchema.safeParse(value).success) this.#withoutNoise.add(key);
			else this.#withoutNoise.delete(key);
		} else if (collection === EXECUTIONS) {
			if (value === undefined) this.#executions.delete(key);
			else this.#executions.set(key, { chargeId: key, ...eventOf(value) });
		}
	}

	#takeOfJob(family: string, jobId: string, body: Uint8Array): void {
		const rounds = this.#rounds;
		switch (family) {
			case AGREEMENT:
				if (hasCohorts([body])) this.#withCohorts.add(jobId);
				return;
			case ALONE: {
				const { round, attempt, metrics } = decodeReleased(body);
				rounds.push({ ...RELEASED, jobId, round, attempt, evaluated: hasAny(metrics) });
				// A round is retried only if no earlier attempt recorded a release.
				this.#buryBefore({ jobId, round, attempt });
				return;
			}
			case TRAINING:
				this.#takeOfTraining(jobId, body);
				return;
			default:
				this.#takeOfListedRun(family, jobId, body);
		}
	}

	#takeOfListedRun(family: string, jobId: string, body: Uint8Array): void {
		const read = this.#readers.getOrInsertComputed(family + jobId, () => RELEASE_READERS.get(family)?.());

		const release = read?.(body);
		if (release === undefined) return;
		this.#rounds.push({ ...RELEASED, jobId, ...release });
		if (release.othersUnopened) this.#buryBefore({ jobId, ...release });
	}

	#takeOfTraining(jobId: string, body: Uint8Array): void {
		const certified = this.#trainings.getOrInsertComputed(
			jobId,
			() => new CertifiedRounds(this.#withCohorts.has(jobId)),
		);

		for (const { content, opened, unopened } of certified.take(decodeWriteAhead(body))) {
			const { round, outcome, survivors, metrics } = content;
			for (const attempt of unopened) this.#dead.push({ jobId, round, attempt });
			this.#rounds.push({
				jobId,
				round,
				outcome,
				...(opened === undefined ? {} : { attempt: opened, othersUnopened: true }),
				included: survivors.includes(this.#self),
				evaluated: hasAny(metrics),
			});
		}
	}

	#buryBefore({ jobId, round, attempt }: DeadAttempt): void {
		for (let earlier = 0; earlier < attempt; earlier++) this.#dead.push({ jobId, round, attempt: earlier });
	}
}

/** Splits a record kind after its first slash. The first part is empty if it has none. */
function splitKind(kind: string): [family: string, jobId: string] {
	const end = kind.indexOf("/") + 1;
	return [kind.slice(0, end), kind.slice(end)];
}

function hasAny(metrics: object): boolean {
	return Object.keys(metrics).length > 0;
}

/** Returns the execution's event, if the record stored one. */
function eventOf(execution: unknown): Pick<RecordedExecution, "event"> {
	const known = executionSchema.safeParse(execution);
	const event = privacyEventSchema.safeParse(known.data?.parameters.event);
	return event.success ? { event: event.data } : {};
}
