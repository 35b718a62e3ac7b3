/**
 * Announces a conviction within one cohort to all members. Only that cohort can verify the proof that a
 * dealer corrupted the sum, so its members attest to it. The combiner collects a quorum of attestations and
 * broadcasts it.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import { OWN_COMPUTATIONS } from "../index.ts";
import type { AssignedCohort } from "../sum/treeProtocol.ts";
import { Attestations, attest } from "./attestations.ts";
import { dealingHash } from "./cohortAssignment.ts";
import type { TreeMessageOf } from "./messages.ts";
import { certifiedBy, convictionSlot, convictionValue } from "./statements.ts";
import type { TreeCollector, TreeConfig } from "./treeConfig.ts";

export class Convictions {
	readonly #config: TreeConfig;
	readonly #votes = new Map<PeerId, Attestations>();
	/** Verified certificates, by offender. */
	readonly #certified = new Map<PeerId, Certificate>();
	#own: TreeMessageOf<"convictionVote"> | undefined;

	constructor(config: TreeConfig) {
		this.#config = config;
	}

	/** The value of the first certified conviction, which this member proposes when it is the combiner. */
	get first(): Uint8Array | undefined {
		const [offender] = this.#certified.keys();
		return offender === undefined ? undefined : this.#valueOf(offender);
	}

	/** Whether this member has verified a certificate for the conviction with this value. */
	accepts(value: Uint8Array): boolean {
		return [...this.#certified.keys()].some((offender) => equalBytes(this.#valueOf(offender), value));
	}

	/**
	 * Returns the member that a decided value convicts, or undefined if the value is a root. No certificate is
	 * needed (a restart loses it), because the honest members that voted for the value have verified one.
	 */
	offenderOf(decided: Uint8Array): PeerId | undefined {
		const members = this.#config.cohorts.flatMap(({ electorate }) => electorate.members);
		return members.find((member) => equalBytes(this.#valueOf(member), decided));
	}

	/** Attests to a conviction whose proof this member has checked. */
	convict(out: TreeCollector, offender: PeerId, combiner: PeerId): void {
		const signed = attest(this.#config.self, convictionSlot(this.#config, offender), this.#valueOf(offender));
		this.#own = { kind: "convictionVote", offender, signed };
		this.report(out, combiner);
	}

	take(out: TreeCollector, message: TreeMessageOf<"convictionVote" | "convicted">, combiner: PeerId): void {
		const { cohorts, computations = OWN_COMPUTATIONS } = this.#config;
		const { offender } = message;
		const cohort = cohorts.find(({ electorate }) => electorate.members.includes(offender));
		if (cohort === undefined || this.#certified.has(offender)) return;
		const certificate = message.kind === "convicted" ? message.certificate : this.#count(cohort, message);
		if (certificate === undefined) return;
		const slot = () => convictionSlot(this.#config, offender);
		const given = [{ cohort: cohort.index, certificate }];
		if (certifiedBy(cohorts, given, slot, this.#valueOf(offender), computations).size === 0) return;
		this.#certified.set(offender, certificate);
		if (combiner === this.#config.self.peer) this.report(out, combiner);
	}

	/** Sends what this member knows to the combiner. The combiner sends it to all members. */
	report(out: TreeCollector, combiner: PeerId): void {
		const { cohorts, self } = this.#config;
		if (this.#own !== undefined && !this.#certified.has(this.#own.offender)) out.send(combiner, this.#own);
		for (const [offender, certificate] of this.#certified) {
			const to =
				combiner === self.peer ? cohorts.flatMap(({ electorate }) => electorate.members) : [combiner];
			out.sendAll(to, { kind: "convicted", offender, certificate });
		}
	}

	#count({ electorate }: AssignedCohort, { offender, signed }: TreeMessageOf<"convictionVote">) {
		const votes = this.#votes.getOrInsertComputed(
			offender,
			() => new Attestations(electorate, convictionSlot(this.#config, offender)),
		);
		votes.add(signed);
		return votes.certificate();
	}

	#valueOf(offender: PeerId): Uint8Array {
		return convictionValue(dealingHash(this.#config.cohorts), offender);
	}
}
