/**
 * The combiner's role: adds certified cohort sums and has every included cohort check the root. A cohort that
 * does not reply is excluded from the next root, if a majority remains. The combiner is untrusted, and any member can take over.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { isPacked } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import { OWN_COMPUTATIONS, type PublicComputations } from "../index.ts";
import { attestedValue } from "./attestations.ts";
import { additionsHashOf, additionsOn, combine, sumHashOf } from "./combination.ts";
import type { TreeMessageOf } from "./messages.ts";
import {
	type CohortStatement,
	certifiedBy,
	cohortSlot,
	cohortValue,
	isMajority,
	rootSlot,
	rootValue,
	survivorsOf,
} from "./statements.ts";
import type { TreeCollector, TreeConfig } from "./treeConfig.ts";

const TIMER = "combine";

interface CertifiedSum {
	readonly statement: CohortStatement;
	readonly packed: Uint8Array;
	readonly survivors: number;
}

interface Proposal {
	readonly value: Uint8Array;
	readonly additionsHash: Uint8Array;
	readonly included: readonly CohortStatement[];
	readonly paths: ReadonlyMap<
		number,
		{ readonly message: TreeMessageOf<"path">; readonly totals: Uint8Array }
	>;
	readonly certificates: Map<number, Certificate>;
}

export class Combiner {
	readonly #config: TreeConfig;
	readonly #dealing: Uint8Array;
	readonly #sums = new Map<number, CertifiedSum>();
	/** The speaker of each cohort. */
	readonly #speakers = new Map<number, PeerId>();
	/** For each cohort, the members that reported that it will not produce a sum. */
	readonly #absent = new Map<number, Set<PeerId>>();
	/** The cohorts that did not check a root in time, each with that root's value. */
	readonly #silent = new Map<number, Uint8Array>();
	#waited = false;
	#proposal: Proposal | undefined;
	#attested: TreeMessageOf<"attested"> | undefined;

	constructor(config: TreeConfig, dealing: Uint8Array) {
		this.#config = config;
		this.#dealing = dealing;
	}

	takeSum(
		out: TreeCollector,
		from: PeerId,
		{ statement, certificate }: TreeMessageOf<"cohortSum">,
		packed: Uint8Array,
	): void {
		const { cohorts, length, modulusBits, combineTimeoutMs } = this.#config;
		const { cohort } = statement;
		const survivors = survivorsOf(cohorts, statement);
		const known = this.#sums.get(cohort);
		if (known !== undefined) {
			if (!this.#isMember(cohort, from)) return;
			this.#speaks(cohort, from);
			this.#answer(out, cohort, from);
			return;
		}
		const slot = (index: number) => cohortSlot(this.#config, index);
		const value = cohortValue(this.#dealing, statement);
		const sound =
			isPacked(packed, modulusBits, length) &&
			equalBytes(sumHashOf(packed), statement.sumHash) &&
			certifiedBy(cohorts, [{ cohort, certificate }], slot, value, this.#computations).size === 1;
		if (survivors === undefined || !sound) {
			const message = `${from} sent a sum that its cohort did not certify.`;
			out.fault({ peer: from, code: "hierarchy.bad_sum", message, proof: false });
			return;
		}
		if (this.#sums.size === 0) out.timer(TIMER, combineTimeoutMs);
		this.#sums.set(cohort, { statement, packed, survivors: survivors.length });
		this.#speaks(cohort, from);
		this.#rebuild();
		if (this.#attested !== undefined) this.#answer(out, cohort, from);
		this.#propose(out);
	}

	takeAbsent(out: TreeCollector, from: PeerId, cohort: number): void {
		if (!this.#isMember(cohort, from)) return;
		this.#absent.set(cohort, (this.#absent.get(cohort) ?? new Set<PeerId>()).add(from));
		this.#propose(out);
	}

	/** Handles the timeout for late sums or for root certificates. */
	expired(out: TreeCollector, timer: string): void {
		if (timer !== TIMER || this.#attested !== undefined) return;
		const { cohorts, combineTimeoutMs } = this.#config;
		this.#waited = true;
		const proposal = this.#proposal;
		if (proposal !== undefined) {
			const late = proposal.included.filter(({ cohort }) => !proposal.certificates.has(cohort));
			const remaining = this.#sums.size - this.#silent.size - late.length;
			// Without them there would be no root, so they must still be able to answer.
			if (!isMajority(remaining, cohorts.length)) {
				out.timer(TIMER, combineTimeoutMs);
				return;
			}
			for (const { cohort } of late) this.#silent.set(cohort, proposal.value);
			this.#proposal = undefined;
		}
		this.#propose(out);
	}

	/** Builds a root once all sums have arrived or the timeout has passed. */
	#propose(out: TreeCollector): void {
		const { cohorts, combineTimeoutMs } = this.#config;
		if (this.#proposal !== undefined || this.#attested !== undefined) return;
		// At least one honest member must report the absence. Otherwise a corrupt member could get its cohort
		// left out.
		const absent = cohorts.filter(
			({ index, electorate }) =>
				!this.#sums.has(index) && (this.#absent.get(index)?.size ?? 0) > electorate.corruption,
		).length;
		if (!this.#waited && this.#sums.size + absent < cohorts.length) return;
		const sums = [...this.#sums.values()]
			.filter(({ statement }) => !this.#silent.has(statement.cohort))
			.sort((a, b) => a.statement.cohort - b.statement.cohort);
		if (!isMajority(sums.length, cohorts.length)) return;
		this.#proposal = this.#rootOver(sums);
		out.timer(TIMER, combineTimeoutMs);
		for (const { statement } of sums) this.#showPath(out, statement.cohort);
	}

	#rootOver(sums: readonly CertifiedSum[]): Proposal {
		const { length, modulusBits } = this.#config;
		const tree = combine(sums, { length, modulusBits });
		const included = sums.map(({ statement }) => statement);
		const additions = additionsOn(tree.paths);
		const message = {
			kind: "path" as const,
			included,
			additions: additions.map((one) => ({
				...one,
				parts: [...one.parts],
				partProjections: [...one.partProjections],
			})),
		};
		const paths = new Map(
			included.map(({ cohort }, index) => {
				const totals = Buffer.concat((tree.paths[index] ?? []).map(({ packed }) => packed));
				return [cohort, { message, totals }] as const;
			}),
		);
		const additionsHash = additionsHashOf(additions);
		const value = rootValue(this.#dealing, included, additionsHash);
		return { value, additionsHash, included, paths, certificates: new Map() };
	}

	/** Rebuilds the paths of an earlier combiner's root, for cohorts that lost them. */
	#rebuild(): void {
		if (this.#attested === undefined || this.#proposal !== undefined) return;
		const sums = this.#attested.included.flatMap(({ cohort }) => this.#sums.get(cohort) ?? []);
		if (sums.length === this.#attested.included.length) this.#proposal = this.#rootOver(sums);
	}

	takeRootCertificate(
		out: TreeCollector,
		from: PeerId,
		{ cohort, certificate }: TreeMessageOf<"rootCertificate">,
	): void {
		if (this.#attested !== undefined) {
			this.#answer(out, cohort, from);
			return;
		}
		// A cohort that answers late is back, and the next root may need it.
		if (this.#certifiesRoot(cohort, certificate, this.#silent.get(cohort))) this.#silent.delete(cohort);
		const proposal = this.#proposal;
		if (proposal === undefined || !this.#certifiesRoot(cohort, certificate, proposal.value)) return;
		proposal.certificates.set(cohort, certificate);
		const { additionsHash, included } = proposal;
		if (!included.every((one) => proposal.certificates.has(one.cohort))) return;
		const certificates = included.map((one) => ({
			cohort: one.cohort,
			certificate: proposal.certificates.get(one.cohort) as Certificate,
		}));
		this.takeAttested(out, { kind: "attested", included: [...included], additionsHash, certificates });
	}

	/** Adopts a verified root certificate set, from this combiner or an earlier one. */
	takeAttested(out: TreeCollector, message: TreeMessageOf<"attested">): void {
		if (this.#attested !== undefined) return;
		this.#attested = message;
		const value = rootValue(this.#dealing, message.included, message.additionsHash);
		if (this.#proposal !== undefined && !equalBytes(this.#proposal.value, value)) this.#proposal = undefined;
		this.#rebuild();
		out.timer(TIMER, null);
		for (const { cohort } of message.included) {
			const speaker = this.#speakers.get(cohort);
			if (speaker !== undefined) out.send(speaker, message);
		}
	}

	/** Records a cohort's current speaker. */
	#speaks(cohort: number, from: PeerId): void {
		this.#speakers.set(cohort, from);
	}

	/** Answers a cohort that retransmits or has a new speaker. */
	#answer(out: TreeCollector, cohort: number, to: PeerId): void {
		this.#showPath(out, cohort);
		if (this.#attested?.included.some((one) => one.cohort === cohort)) out.send(to, this.#attested);
	}

	#showPath(out: TreeCollector, cohort: number): void {
		const speaker = this.#speakers.get(cohort);
		const path = this.#proposal?.paths.get(cohort);
		if (speaker !== undefined && path !== undefined) out.send(speaker, path.message, path.totals);
	}

	#certifiesRoot(cohort: number, certificate: Certificate, root: Uint8Array | undefined): boolean {
		if (root === undefined || !equalBytes(attestedValue(certificate), root)) return false;
		const slot = () => rootSlot(this.#config, cohort, root);
		return (
			certifiedBy(this.#config.cohorts, [{ cohort, certificate }], slot, root, this.#computations).size === 1
		);
	}

	get #computations(): PublicComputations {
		return this.#config.computations ?? OWN_COMPUTATIONS;
	}

	#isMember(cohort: number, peer: PeerId): boolean {
		return this.#config.cohorts[cohort]?.electorate.members.includes(peer) === true;
	}
}
