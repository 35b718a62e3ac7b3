/** Collects each other member's report on the jobs of this node's former identities, once. */
import { setTimeout as sleep } from "node:timers/promises";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type Seat, verifiedJobs } from "../../protocols/recovery/evidence.ts";
import { decodeAnswer, type Evidence, type Gaps, gapsSchema } from "../../protocols/recovery/messages.ts";
import type { Network } from "../network/port.ts";
import { defineCollection } from "../store/collection.ts";
import { isStoreFailure, type Store } from "../store/index.ts";
import { MISSED_JOBS_METHOD } from "./reporting.ts";

/** A node that is restored again must ask again. */
const REPORTS = defineCollection("member-reports", gapsSchema, "discard");

const PAUSE_WHILE_READING_MS = 500;
const PAGE_TIMEOUT_MS = 30_000;

export interface Asking {
	readonly network: Pick<Network, "request">;
	readonly seat: Seat;
	readonly signal: AbortSignal;
	/** Stores a verified job durably. */
	take(jobId: string, evidence: Evidence): Promise<void>;
}

export class MemberReports {
	/** The members that have reported in full, and what they may lack. */
	readonly complete = new Map<PeerId, Gaps>();
	/** Why a member's last attempt failed. */
	readonly problems = new Map<PeerId, string>();
	readonly #store: Pick<Store, "collection" | "audit">;

	private constructor(store: Pick<Store, "collection" | "audit">) {
		this.#store = store;
	}

	static async open(store: Pick<Store, "collection" | "audit">): Promise<MemberReports> {
		const opened = new MemberReports(store);
		for await (const [peer, gaps] of store.collection(REPORTS).entries()) opened.complete.set(peer, gaps);
		return opened;
	}

	/** Makes one attempt, and notes in {@link problems} why the member or its link has failed it. */
	async ask(member: PeerId, asking: Asking): Promise<void> {
		try {
			const { jobs, gaps } = await this.#readPages(member, asking);
			await this.#store.audit.append({ type: "backup.member_reported", facts: { member, jobs, ...gaps } });
			await this.#store.collection(REPORTS).put(member, gaps);
			this.complete.set(member, gaps);
			this.problems.delete(member);
		} catch (error) {
			if (asking.signal.aborted) return;
			if (isStoreFailure(error) || !(error instanceof AlthingError)) throw error;
			this.problems.set(member, error.message);
		}
	}

	async #readPages(
		member: PeerId,
		{ network, seat, signal, take }: Asking,
	): Promise<{ jobs: number; gaps: Gaps }> {
		let after: string | undefined;
		let jobs = 0;
		for (;;) {
			const question = { body: encodeCanonical({ after }) };
			const options = { timeoutMs: PAGE_TIMEOUT_MS, signal };
			const answer = decodeAnswer(
				(await network.request(member, MISSED_JOBS_METHOD, question, options)).body,
			);
			if (answer.kind === "reading") {
				await sleep(PAUSE_WHILE_READING_MS, undefined, { signal });
				continue;
			}

			for (const [jobId, evidence] of verifiedJobs(answer, seat, after)) {
				signal.throwIfAborted();
				await take(jobId, evidence);
				after = jobId;
				jobs++;
			}
			if (answer.isLast) return { jobs, gaps: answer.gaps };
		}
	}
}
