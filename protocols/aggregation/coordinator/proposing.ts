/** The coordinator's phase 3: proposes the masked sum and checks it before the vote. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import { encodeMembers } from "../../memberSet.ts";
import { ApartEdges, type Sharing } from "../cohort/cohort.ts";
import { recordsOf, transcriptHash } from "../inputValidation/index.ts";
import { proposalHash, survivorsOf } from "../proposal.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Next, Phase, Waited } from "../runtime/phases.ts";
import { planRelays, type RelayPlan, relayTimeMs } from "../runtime/relays.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type {
	AggregationMessage,
	MessageOf,
	Projection,
	Proposal,
	ProposalHeader,
	Proposed,
	ValidationTranscript,
} from "../wire/messages.ts";
import { projectionSeed } from "../wire/sessionId.ts";
import { signStatement } from "../wire/statements.ts";
import { isProjectionOf, ProjectionAudit } from "./projectionAudit.ts";
import { AUDIT_WORK, COMPARE_WORK, type CoordinatorState, tooFew } from "./state.ts";

/** The number of retries before giving up on a survivor that does not resend its input. */
const AUDIT_PATIENCE = 3;

/** Waits for the last addition, and makes the proposal. */
export class SumPhase implements Phase {
	readonly step = "vote";
	readonly #state: CoordinatorState;
	readonly #screening: ValidationTranscript | undefined;

	constructor(state: CoordinatorState, screening: ValidationTranscript | undefined) {
		this.#state = state;
		this.#screening = screening;
	}

	missing(): readonly PeerId[] {
		return [];
	}

	ask(): void {}

	next(_waited: Waited, out: Outbox): Next {
		const { context, collection } = this.#state;
		const { config, graph } = context;
		const contributors = collection.metas().map(({ author }) => author);
		if (contributors.length < config.minimumSurvivors)
			return tooFew(this.#state, contributors, "sent their input", out);
		const thin = graph.thinSpot(contributors);
		if (thin !== undefined) return { gaveUp: `too few neighbors sent their input: ${thin}` };
		const sum = collection.sum.settled(out);
		if (sum === undefined) return undefined;
		collection.sum.clear();
		const proposed = this.#proposalFor(contributors, sum.hash);
		out.output({ kind: "proposed", hash: proposed.origin.proposalHash });
		return new ProposePhase(this.#state, proposed, sum.packed, this.#screening);
	}

	#proposalFor(contributors: readonly PeerId[], sumHash: Uint8Array): Proposed {
		const { context, collection } = this.#state;
		const { config, sidPre, graph, self } = context;
		const { sharing, shareTreeRoot } = collection;
		if (sharing === undefined || shareTreeRoot === undefined)
			throw new Error("the sum is ready before its share set");
		const proposal: Proposal = {
			proposer: self,
			rosterRoot: sharing.roster.rosterRoot,
			cohort: encodeMembers(graph.members, sharing.cohort),
			shareTree: shareTreeRoot,
			apart: ApartEdges.of(sharing).bytes(),
			survivors: encodeMembers(graph.members, contributors),
			metaTree: collection.fixMetas(),
			sumHash,
			...(this.#screening === undefined ? {} : { screening: transcriptHash(this.#screening) }),
		};
		const origin = signStatement<ProposalHeader>(config.self, {
			kind: "proposal",
			sidPre,
			proposalHash: proposalHash(sidPre, proposal),
		});
		return { proposal, origin };
	}
}

/**
 * Broadcasts the proposal and checks the sum against the survivors' projections. The vote starts only once
 * enough members can unmask it, because some may have lost their secrets after sending their input.
 */
class ProposePhase implements Phase {
	readonly step = "vote";
	readonly inTurns = true;
	readonly carriesVectors = true;
	readonly timeoutMs: number | undefined;
	readonly #state: CoordinatorState;
	readonly #proposed: Proposed;
	readonly #packed: Uint8Array;
	readonly #screening: ValidationTranscript | undefined;
	/** The session records that members outside the roster need for input validation. */
	#records: MessageOf<"records"> | undefined;
	readonly #survivors: ReadonlySet<PeerId>;
	/** The members that have not replied to the proposal. */
	readonly #silent: Set<PeerId>;
	readonly #relayOf: RelayPlan["relayOf"];
	readonly #projections = new Map<PeerId, Projection>();
	#comparison: "none" | "asked" | "done" = "none";
	#audit: ProjectionAudit | undefined;
	#auditRepetitions = 0;
	#wrong = false;
	#right = false;
	#confirmed = false;
	/** The members that have their secrets and shares on disk. */
	readonly #holding = new Set<PeerId>();
	/** The members whose masks cannot be removed yet. */
	#closed: readonly PeerId[];

	constructor(
		state: CoordinatorState,
		proposed: Proposed,
		packed: Uint8Array,
		screening: ValidationTranscript | undefined,
	) {
		this.#state = state;
		this.#proposed = proposed;
		this.#packed = packed;
		this.#screening = screening;
		this.#survivors = new Set(survivorsOf(state.context.graph, proposed.proposal));
		const { context, collection } = state;
		const { order, relayOf } = planRelays(context, collection.arrivals);
		this.#silent = new Set(order);
		this.#relayOf = relayOf;
		if (relayOf.size > 0) this.timeoutMs = context.config.phaseTimeoutMs + relayTimeMs(context, "sum");
		this.#closed = state.collection.sharing?.cohort ?? [];
	}

	get #hash(): Uint8Array {
		return this.#proposed.origin.proposalHash;
	}

	missing(): readonly PeerId[] {
		return [...this.#silent];
	}

	ask(peer: PeerId, again: boolean, out: Outbox): void {
		const { collection } = this.#state;
		const evidence = collection.evidenceFor(peer);
		if (evidence === undefined) return;
		const { sharing } = collection;
		const screening = this.#screening;
		if (screening !== undefined && sharing?.roster.members.includes(peer) === false) {
			this.#records ??= recordsOf(sharing);
			out.send(peer, this.#records);
		}
		const message = { kind: "propose", proposed: this.#proposed, evidence, screening } as const;
		const relay = this.#relayOf.get(peer);
		if (relay === undefined) {
			out.send(peer, message, this.#packed);
			return;
		}
		out.send(peer, { ...message, relay });
		// This equals the answer to the member's own request, so a node skips it while that answer is in transit.
		if (again) out.send(peer, { kind: "sum", sumHash: this.#proposed.proposal.sumHash }, this.#packed);
	}

	prompt(again: boolean, out: Outbox): void {
		const audit = this.#audit;
		if (audit === undefined) return;
		if (again && ++this.#auditRepetitions % AUDIT_PATIENCE === 0) audit.deadline(out);
		audit.prompt(out);
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "judged") {
			const { projection, proposalHash: hash, holds } = message;
			const { modulusBits } = this.#state.context.config;
			if (!equalBytes(hash, this.#hash)) return;
			this.#silent.delete(from);
			if (holds) this.#holding.add(from);
			// Keep the first projection. Retracting a false one would leave an unexplained mismatch.
			if (this.#projections.has(from)) return;
			if (projection?.author === from && isProjectionOf(projection, hash, this.#survivors, modulusBits))
				this.#projections.set(from, projection);
		} else if (message.kind === "input") this.#audit?.take(message, from, blob, out);
	}

	completed(workId: string, result: AggregationTaskResult, out: Outbox): void {
		if (result.kind === "project") {
			this.#audit?.projected(workId.slice(AUDIT_WORK.length), result.packed, out);
			return;
		}
		if (result.kind !== "compare") return;
		if (result.matches) this.#matched();
		// Either a projection or the sum is wrong. The inputs will show which.
		else if (this.#audit === undefined) {
			const { context, collection } = this.#state;
			const hashOf = (survivor: PeerId) => collection.metaOf(survivor)?.inputHash;
			const claims = [...this.#projections.values()];
			this.#audit = new ProjectionAudit(context, AUDIT_WORK, this.#hash, claims, hashOf);
			this.#audit.prompt(out);
		} else this.#wrong = true;
	}

	/** Runs until the caller ends the session, because consensus decides the outcome. */
	next(waited: Waited, out: Outbox): Next {
		if (this.#comparison === "none") this.#compare(waited, out);
		const audit = this.#audit;
		if (audit?.done === true && this.#comparison === "asked") this.#compareAudited(audit, out);
		if (this.#wrong) return { gaveUp: "the masked sum does not match the survivors' inputs" };
		if (!this.#right || this.#confirmed) return undefined;
		if (this.#isOpenable()) {
			this.#confirmed = true;
			out.output({ kind: "confirmed", hash: this.#hash });
		} else if (waited.timeouts > 0)
			return { gaveUp: "too few members still hold the secrets needed to unmask the sum" };
		return undefined;
	}

	/** Whether every member's masks can be removed, by that member or by its share holders. */
	#isOpenable(): boolean {
		const { roster } = this.#state.collection.sharing as Sharing;
		this.#closed = this.#closed.filter((member) => {
			const holders = roster.graph.holdersOf(member).filter((holder) => this.#holding.has(holder));
			return !this.#holding.has(member) && holders.length < roster.threshold;
		});
		return this.#closed.length === 0;
	}

	/** Waits only briefly for silent survivors. If a projection is missing, the comparison is skipped. */
	#compare(waited: Waited, out: Outbox): void {
		const awaited = this.#state.context.awaited(this.missing());
		if (waited.repetitions === 0 && awaited.some((member) => this.#survivors.has(member))) return;
		this.#comparison = "asked";
		if (this.#projections.size < this.#survivors.size) this.#matched();
		else out.work(COMPARE_WORK, this.#comparisonOf(new Map()));
	}

	/** @param shown the masked inputs of survivors whose projection was wrong */
	#comparisonOf(shown: ReadonlyMap<PeerId, Uint8Array>): AggregationTask {
		const { length, modulusBits } = this.#state.context.config;
		const claimed = [...this.#projections].filter(([author]) => !shown.has(author));
		return {
			kind: "compare",
			packed: this.#packed,
			seed: projectionSeed(this.#hash),
			projections: claimed.map(([, { packed }]) => packed),
			inputs: [...shown.values()],
			length,
			modulusBits,
		};
	}

	#compareAudited({ doubted }: ProjectionAudit, out: Outbox): void {
		this.#comparison = "done";
		const shown = [...doubted].flatMap(([peer, packed]) =>
			packed === undefined ? [] : [[peer, packed] as const],
		);
		if (doubted.size > shown.length) this.#matched();
		else if (shown.length === 0) this.#wrong = true;
		else out.work(COMPARE_WORK, this.#comparisonOf(new Map(shown)));
	}

	#matched(): void {
		this.#comparison = "done";
		this.#right = true;
	}
}
