/**
 * Catch-up for epochs that were decided without this member. It verifies an epoch from its dealings before
 * adopting it.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { CharterChain } from "../federation/index.ts";
import { type KeyTaskResult, mismatchOf } from "./combination.ts";
import { type Dealing, dealingHash, isDealingSigned } from "./dealing.ts";
import { isLater, type KnownEpoch, recordHash, verifyEpoch } from "./epoch.ts";
import { DEALINGS_AT_ONCE, type EpochMessage } from "./messages.ts";
import type { Out } from "./outputs.ts";
import { isSamePlan } from "./plan.ts";
import type { EvidencedEpoch, KeyRecords } from "./records.ts";
import { flawOfStep, keepsKey, mayHaveKey } from "./succession.ts";

export interface CatchUpOptions {
	readonly self: PeerId;
	readonly chain: () => CharterChain;
	readonly records: Pick<KeyRecords, "latest" | "evidence">;
	/** The dealings of a record that this member has recomputed already. */
	readonly verifiedDealings: (hash: Uint8Array) => readonly Dealing[] | undefined;
}

/**
 * A certified epoch that this member rejects. It shows that more members violated the protocol than the
 * charter assumes.
 */
export interface Conflict {
	readonly epoch: number;
	readonly reason: string;
}

interface Candidate {
	readonly epoch: KnownEpoch;
	readonly previous: KnownEpoch | undefined;
	readonly dealings: Map<PeerId, Dealing>;
	state: "collecting" | "checking" | "refused";
}

/** The minimum interval between sending an epoch, which is large, to the same member. */
const SHOW_AGAIN_MS = 1000;

export class CatchUp {
	readonly #options: CatchUpOptions;
	/** Candidates by hex hash, which is also their work id. Only certified epochs are added. */
	readonly #candidates = new Map<string, Candidate>();
	readonly #shownAtMs = new Map<PeerId, number>();
	#conflict: Conflict | undefined;

	constructor(options: CatchUpOptions) {
		this.#options = options;
	}

	get conflict(): Conflict | undefined {
		return this.#conflict;
	}

	/** Sends the latest epoch with its evidence to a member that lacks it. */
	show(to: PeerId, out: Out, nowMs: number): void {
		const { latest, evidence } = this.#options.records;
		const shownAtMs = this.#shownAtMs.get(to) ?? Number.NEGATIVE_INFINITY;
		if (latest === undefined || nowMs - shownAtMs < SHOW_AGAIN_MS) return;
		this.#shownAtMs.set(to, nowMs);
		const { previous, dealings } = evidence;
		for (let from = 0; from < Math.max(1, dealings.length); from += DEALINGS_AT_ONCE) {
			const some = dealings.slice(from, from + DEALINGS_AT_ONCE);
			out.send(to, { kind: "epoch", certified: latest.certified, previous, dealings: some });
		}
	}

	/** @returns the epoch, if it can be adopted without further work */
	receive(from: PeerId, message: EpochMessage, out: Out): EvidencedEpoch | undefined {
		const { chain, records, verifiedDealings } = this.#options;
		const { record } = message.certified;
		const hash = recordHash(record);
		const own = records.latest;
		if (own !== undefined && (equalBytes(hash, own.hash) || isLater(own.keyset, record.plan))) return;
		if (record.plan.charterVersion > chain().head.version) return;
		const candidate = this.#candidates.get(toHex(hash)) ?? this.#admit(from, message, out);
		if (candidate?.state !== "collecting") return;
		// Earlier releases kept no dealings, so only the certificate and the public key can be checked.
		const known = record.plan.format === undefined ? [] : verifiedDealings(hash);
		if (known !== undefined) return this.#accept(candidate, known);
		this.#collect(from, candidate, message.dealings, out);
		return undefined;
	}

	/** @returns the epoch whose dealings this work checked, if it can be adopted */
	completed(workId: string, result: KeyTaskResult | Error): EvidencedEpoch | undefined {
		const candidate = this.#candidates.get(workId);
		if (candidate?.state !== "checking") return undefined;
		const { record } = candidate.epoch.certified;
		const flaw = result instanceof Error ? "its dealings cannot be combined" : mismatchOf(record, result);
		return flaw === undefined ? this.#accept(candidate, inOrder(candidate)) : this.#refuse(candidate, flaw);
	}

	/** Discards the candidates that an adopted epoch supersedes. */
	adopted({ keyset }: KnownEpoch): void {
		for (const [id, { epoch, state }] of this.#candidates)
			if (state === "refused" || !isLater(epoch.keyset, keyset)) this.#candidates.delete(id);
		this.#shownAtMs.clear();
		this.#conflict = undefined;
	}

	/** Checks the certificates of an epoch and the one before, and the step between them. */
	#admit(from: PeerId, message: EpochMessage, out: Out): Candidate | undefined {
		const chain = this.#options.chain();
		const epoch = verifyEpoch(chain, message.certified, 0);
		const previous = message.previous && verifyEpoch(chain, message.previous, 0);
		const { plan } = message.certified.record;
		const isPreviousRight =
			previous === undefined
				? plan.previous === null || plan.format === undefined
				: plan.previous !== null && equalBytes(plan.previous, previous.hash);
		if (epoch === undefined || !isPreviousRight || !mayHaveKey(chain, plan.charterVersion)) {
			blame(from, "sent a key epoch that the members did not certify", out);
			return undefined;
		}
		const candidate: Candidate = { epoch, previous, dealings: new Map(), state: "collecting" };
		this.#candidates.set(toHex(epoch.hash), candidate);
		const flaw = plan.format === undefined ? undefined : flawOfStep(chain, epoch, previous);
		if (flaw !== undefined) this.#refuse(candidate, flaw);
		return candidate;
	}

	#collect(from: PeerId, candidate: Candidate, dealings: readonly Dealing[], out: Out): void {
		const { federationId } = this.#options.chain();
		const { plan, dealings: named } = candidate.epoch.certified.record;
		for (const dealing of dealings) {
			if (candidate.dealings.has(dealing.dealer)) continue;
			const hash = dealingHash(federationId, dealing);
			const isNamed = named.some((one) => one.dealer === dealing.dealer && equalBytes(one.hash, hash));
			if (!isNamed || !isDealingSigned(federationId, dealing)) {
				blame(from, "sent a dealing that is not part of its epoch", out);
				return;
			}
			if (!isSamePlan(dealing.plan, plan)) {
				this.#refuse(candidate, "it names a dealing of another epoch");
				return;
			}
			candidate.dealings.set(dealing.dealer, dealing);
		}
		if (candidate.dealings.size < named.length) return;
		candidate.state = "checking";
		out.work(toHex(candidate.epoch.hash), {
			federationId,
			dealings: inOrder(candidate),
			previous: plan.passesOn ? candidate.previous?.keyset : undefined,
			areChecked: false,
		});
	}

	/** Compares a valid epoch with this member's own, which may have changed while the dealings were checked. */
	#accept(candidate: Candidate, dealings: readonly Dealing[]): EvidencedEpoch | undefined {
		const { self, chain, records } = this.#options;
		const { epoch, previous } = candidate;
		const own = records.latest;
		if (own !== undefined) {
			if (!isLater(epoch.keyset, own.keyset))
				return this.#refuse(candidate, "the members decided on two different epochs with this number");
			if (epoch.certified.record.plan.format === undefined && own.certified.record.plan.format !== undefined)
				return this.#refuse(candidate, "it has the format of an earlier release, without proofs");
			// A new member knows earlier epochs only secondhand, so they must not constrain it.
			if (own.keyset.holders.includes(self) && !keepsKey(chain(), own, epoch, previous))
				return this.#refuse(candidate, "it changes the public key");
		}
		return { epoch, evidence: { previous: previous?.certified, dealings } };
	}

	#refuse(candidate: Candidate, reason: string): undefined {
		candidate.state = "refused";
		candidate.dealings.clear();
		this.#conflict = { epoch: candidate.epoch.keyset.epoch, reason };
	}
}

function inOrder({ epoch, dealings }: Candidate): Dealing[] {
	return epoch.certified.record.dealings.map(({ dealer }) => dealings.get(dealer) as Dealing);
}

function blame(peer: PeerId, what: string, out: Out): void {
	out.fault({ peer, code: "keys.bad_epoch", message: `${peer} ${what}.`, proof: false });
}
