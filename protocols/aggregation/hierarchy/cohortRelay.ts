/**
 * The speaker's role: collects its cohort's attestations into certificates and relays messages to and from
 * the combiner. The speaker is untrusted.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { Certificate, SignedStatement } from "../../decision/index.ts";
import type { AssignedCohort, RoundName } from "../sum/treeProtocol.ts";
import { Attestations, attestedValue } from "./attestations.ts";
import type { TreeMessageOf } from "./messages.ts";
import { cohortSlot, rootSlot } from "./statements.ts";
import type { TreeCollector } from "./treeConfig.ts";

/**
 * The number of roots for which one member can make this node collect votes. The limit is per member, because
 * a single member could exhaust a shared one.
 */
const MAX_BOXES_PER_MEMBER = 16;

export class CohortRelay {
	readonly #name: RoundName;
	readonly #cohort: AssignedCohort;
	readonly #self: PeerId;
	readonly #sumVotes: Attestations;
	readonly #rootVotes = new Map<string, Attestations>();
	readonly #boxesOpened = new Map<PeerId, number>();
	/** Hex of the roots whose path this node has sent to its cohort. */
	readonly #forwarded = new Set<string>();
	#sum: { readonly message: TreeMessageOf<"cohortSum">; readonly packed: Uint8Array } | undefined;
	#root: Certificate | undefined;
	#path: { readonly message: TreeMessageOf<"path">; readonly totals: Uint8Array } | undefined;
	#attested: TreeMessageOf<"attested"> | undefined;

	constructor(name: RoundName, cohort: AssignedCohort, self: PeerId) {
		this.#name = name;
		this.#cohort = cohort;
		this.#self = self;
		this.#sumVotes = new Attestations(cohort.electorate, cohortSlot(name, cohort.index));
	}

	/**
	 * Counts an attestation to the cohort's sum.
	 * @param own this node's sum, which must be the certified one
	 */
	countSum(
		out: TreeCollector,
		from: PeerId,
		{ signed, knowsRoot }: TreeMessageOf<"cohortVote">,
		own:
			| (Pick<TreeMessageOf<"cohortSum">, "statement"> & {
					readonly packed: Uint8Array;
					readonly value: Uint8Array;
			  })
			| undefined,
		combiner: PeerId,
	): void {
		this.#sumVotes.add(signed);
		if (this.#path !== undefined && !knowsRoot) out.send(from, this.#path.message, this.#path.totals);
		if (this.#sum !== undefined || own === undefined) return;
		const certificate = this.#sumVotes.certificate();
		if (certificate === undefined || !equalBytes(attestedValue(certificate), own.value)) return;
		this.#sum = {
			message: { kind: "cohortSum", statement: own.statement, certificate },
			packed: own.packed,
		};
		out.send(combiner, this.#sum.message, this.#sum.packed);
	}

	/** Counts an attestation that a root includes the cohort's sum. */
	countRoot(out: TreeCollector, from: PeerId, signed: SignedStatement, combiner: PeerId): void {
		const { statement } = signed;
		if (statement.kind !== "final") return;
		const { value } = statement;
		if (this.#attested !== undefined) out.send(from, this.#attested);
		const key = toHex(value);
		const box =
			this.#rootVotes.get(key) ??
			new Attestations(this.#cohort.electorate, rootSlot(this.#name, this.#cohort.index, value));
		if (!this.#rootVotes.has(key)) {
			const opened = this.#boxesOpened.get(from) ?? 0;
			if (opened >= MAX_BOXES_PER_MEMBER) return;
			this.#boxesOpened.set(from, opened + 1);
		}
		box.add(signed);
		this.#rootVotes.set(key, box);
		if (this.#root !== undefined && equalBytes(attestedValue(this.#root), value)) return;
		const certificate = box.certificate();
		if (certificate === undefined) return;
		this.#root = certificate;
		this.#sendRoot(out, combiner);
	}

	/**
	 * Stores a verified path to the root. The speaker broadcasts it only once, so that two members that both
	 * act as speaker do not echo it forever.
	 */
	takePath(
		value: Uint8Array,
		message: TreeMessageOf<"path">,
		totals: Uint8Array,
		toAll: TreeCollector | undefined,
	): void {
		this.#path = { message, totals };
		if (toAll === undefined || this.#forwarded.has(toHex(value))) return;
		this.#forwarded.add(toHex(value));
		for (const member of this.#others) toAll.send(member, message, totals);
	}

	takeAttested(message: TreeMessageOf<"attested">, toAll: TreeCollector | undefined): void {
		this.#attested = message;
		toAll?.sendAll(this.#others, message);
	}

	/** Resends everything that a (possibly new) combiner may lack. */
	report(out: TreeCollector, combiner: PeerId): void {
		if (this.#attested !== undefined) out.send(combiner, this.#attested);
		else {
			if (this.#sum !== undefined) out.send(combiner, this.#sum.message, this.#sum.packed);
			this.#sendRoot(out, combiner);
		}
	}

	#sendRoot(out: TreeCollector, combiner: PeerId): void {
		if (this.#root === undefined) return;
		out.send(combiner, { kind: "rootCertificate", cohort: this.#cohort.index, certificate: this.#root });
	}

	get #others(): PeerId[] {
		return this.#cohort.electorate.members.filter((member) => member !== this.#self);
	}
}
