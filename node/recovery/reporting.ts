/** Tells a restored member which jobs its former identities took part in. */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { EvidenceReader, pageOf, type Report, type Seat } from "../../protocols/recovery/evidence.ts";
import { type Answer, decodeQuestion, type Gaps } from "../../protocols/recovery/messages.ts";
import { AGREEMENT } from "../jobs/runtime/agreementRecords.ts";
import type { Packet } from "../network/port.ts";
import type { Store } from "../store/index.ts";

export const MISSED_JOBS_METHOD = "recovery/jobs";

/** How long a report is kept. Reading the journal of years takes long, so a successor must not cause it at will. */
const KEPT_MS = 600_000;

interface Read {
	readonly report: Report;
	readonly gaps: Gaps;
}

export class Reporting {
	readonly #store: Pick<Store, "journal" | "audit">;
	readonly #onError: (error: unknown) => void;
	/** By successor. */
	readonly #reports = new Map<PeerId, Read | "reading" | "failed">();
	readonly #underWay = new Set<Promise<void>>();
	readonly #stopping = new AbortController();

	constructor(store: Pick<Store, "journal" | "audit">, onError: (error: unknown) => void) {
		this.#store = store;
		this.#onError = onError;
	}

	/**
	 * @param seat the asker's, by this node's charter
	 * @throws AlthingError `recovery.not_successor`, `recovery.malformed`, `recovery.unreadable`
	 */
	answer(from: PeerId, seat: Seat, { body }: Packet): Packet {
		if (seat.formers.length === 0)
			throw new AlthingError("recovery.not_successor", "Only a member that has taken a former seat may ask.");
		const { after } = decodeQuestion(body);

		const read = this.#reports.get(from) ?? this.#begin(from, seat);
		if (read === "failed")
			throw new AlthingError(
				"recovery.unreadable",
				"The member could not read its journal. Its log says why.",
			);
		const answer: Answer = read === "reading" ? { kind: "reading" } : pageOf(read.report, read.gaps, after);
		return { body: encodeCanonical(answer as never) };
	}

	async stop(): Promise<void> {
		this.#stopping.abort();
		await Promise.all(this.#underWay);
	}

	#begin(successor: PeerId, seat: Seat): "reading" {
		this.#reports.set(successor, "reading");
		const reading = this.#read(seat)
			.catch((error: unknown) => {
				if (!this.#stopping.signal.aborted) this.#onError(error);
				return "failed" as const;
			})
			.then((read) => {
				this.#underWay.delete(reading);
				this.#reports.set(successor, read);
				setTimeout(() => this.#reports.delete(successor), KEPT_MS).unref();
			});
		this.#underWay.add(reading);
		return "reading";
	}

	async #read(seat: Seat): Promise<Read> {
		const { journal, audit } = this.#store;
		const reader = new EvidenceReader(seat);
		for await (const records of journal.batches()) {
			this.#stopping.signal.throwIfAborted();
			for (const { kind, body } of records)
				if (kind.startsWith(`${AGREEMENT}/`)) reader.take(kind.slice(AGREEMENT.length + 1), body);
		}

		const { report, unreadableRecords } = reader;
		for await (const entry of audit.entries({ types: ["job.ended", "data.used"] })) {
			this.#stopping.signal.throwIfAborted();
			const job = report.get(entry.job ?? "");
			// A failed job that is resumed uses its records again.
			if (job)
				job.end = entry.type === "job.ended" ? { state: entry.facts.state, at: entry.time } : undefined;
		}

		const [restored] = await audit.latest(1, { types: ["backup.restored"] });
		return { report, gaps: { restoredAt: restored?.time, unreadableRecords } };
	}
}
