/** What a stopped node's journal, ledger and signed bundles show about its training rounds. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { decodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { BUDGET_KIND } from "#node/budget/ledgerRecords.ts";
import { ENTRY_KIND } from "#node/store/auditLog/tiles.ts";
import { TAG_BYTES } from "#protocols/aggregation/cohort/cohort.ts";
import type { Bundle } from "#protocols/aggregation/wire/messages.ts";
import type { RoundResult } from "#protocols/training/index.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "#protocols/training/writeAhead.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";
import type { Organization } from "#testnet/organizations.ts";
import { journalOf } from "../statementsInJournal.ts";

const TRAINING_KIND = "training/";

/** The last durable step of a fast session, in order. */
export const FAST_STEPS = ["begun", "charged", "voted", "finalized", "decided"] as const;
export type Step = (typeof FAST_STEPS)[number] | "other";

export class JournalEvidence {
	/** Where each kill found the node. */
	readonly killedAt: Step[] = [];
	/** The results that the node computed or fetched. */
	readonly results: RoundResult[] = [];
	/** Rebuilt from all entries, without the journal's summary. */
	readonly ledger = new BudgetLedger();
	/** The rounds in which the node began a fast session, once for each time. */
	readonly fastRounds: string[] = [];
	/** Votes for a fast sum that no charge of its round preceded. */
	unpaidVotes = 0;
	#latest: { readonly jobId: string; readonly round: number } | undefined;
	#step: Step = "other";
	#starts = 0;

	static async of(organization: Organization): Promise<JournalEvidence> {
		const evidence = new JournalEvidence();
		for await (const { kind, body } of journalOf(organization)) {
			if (kind === BUDGET_KIND) evidence.ledger.apply(parseEntry(decodeCanonical(body)));
			else if (kind === ENTRY_KIND && Buffer.from(body).includes('"node.started"')) evidence.#started();
			else if (kind.startsWith(TRAINING_KIND))
				evidence.#recorded(kind.slice(TRAINING_KIND.length), decodeWriteAhead(body));
		}
		return evidence;
	}

	/** Whether the ledger counts a charge for this attempt. */
	isCharged(jobId: string, round: number, attempt: number): boolean {
		return this.ledger.chargesOf(jobId, round).some(({ liveAttempts }) => liveAttempts.includes(attempt));
	}

	#started(): void {
		const latest = this.#latest;
		const isCharged = this.#step === "begun" && latest && this.isCharged(latest.jobId, latest.round, 0);
		if (this.#starts++ > 0) this.killedAt.push(isCharged ? "charged" : this.#step);
		this.#step = "other";
	}

	#recorded(jobId: string, written: TrainingWriteAhead): void {
		if (written.kind === "certified") this.results.push(written.result.content);
		if (written.kind === "computed") this.results.push(written.content);
		if (written.kind === "computed" && written.content.round === this.#latest?.round) this.#step = "other";
		if (written.kind !== "sum") return;
		const { round, record } = written;
		if (record.fast && record.held === undefined) {
			this.fastRounds.push(`${jobId}/${round}`);
			this.#latest = { jobId, round };
			this.#step = "begun";
			return;
		}
		if (record.fast && !this.isCharged(jobId, round, 0)) this.unpaidVotes++;
		if (this.#step === "other" || round !== this.#latest?.round) return;
		// A roster, or the secrets of a full session, show that the round has fallen back.
		if (!record.fast && (record.coordinated ?? record.held) !== undefined) this.#step = "other";
		for (const kept of record.kept) {
			const { kind, iteration } = "statement" in kept ? kept.statement : kept.certificate.statement;
			if (kind === "skip" || iteration > 0 || this.#step === "other") this.#step = "other";
			else if ("statement" in kept) this.#step = kind === "vote" ? "voted" : "finalized";
			else if (kind === "final") this.#step = "decided";
		}
	}
}

/**
 * Counts the bundles that a node signed, and the session ids, seed commitments and edge tags that occur in more than one. A
 * commitment is a hash of the self mask's seed, and a tag of a pairwise mask's key.
 */
export async function bundlesOf({
	dataDirectory,
}: Organization): Promise<{ count: number; repeats: number }> {
	const lines = (await readFile(join(dataDirectory, "..", "bundles.log"), "utf8")).trim().split("\n");
	const values = lines.flatMap((line) => {
		const [, { sid, seedCommitment, edgeTags }] = decodeCanonical(Buffer.from(line, "hex")) as [
			string,
			Bundle,
		];
		const tags = Array.from({ length: edgeTags.length / TAG_BYTES }, (_, index) =>
			edgeTags.subarray(index * TAG_BYTES, (index + 1) * TAG_BYTES),
		);
		// A full session has zeros in place of an absent member's tag.
		return [sid, seedCommitment, ...tags.filter((tag) => tag.some(Boolean))].map(toHex);
	});
	return { count: lines.length, repeats: values.length - new Set(values).size };
}
