/** The state that all roles in a session share. */
import type { PeerId } from "../../contract.ts";
import type { Admission } from "../cohort/admission.ts";
import { neighbourhoodOf } from "../cohort/cohort.ts";
import { type CohortGraph, cohortGraph } from "../cohort/cohortGraph.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import { preliminarySessionId } from "../configuration/sessionParameters.ts";
import { OWN_COMPUTATIONS, type PublicComputations } from "../wire/computations.ts";
import { HeaderLog } from "./headerLog.ts";
import { PublicParts } from "./publicParts.ts";

export class Context {
	readonly config: AggregationConfig;
	readonly sidPre: Uint8Array;
	readonly headers = new HeaderLog();
	/** The unmasked parts of the inputs. */
	readonly parts: PublicParts;
	/** The masking graph over the eligible members. */
	readonly graph: CohortGraph;
	/** Disconnected members. The only effect is that they are not waited for. */
	readonly unreachable = new Set<PeerId>();
	constructor(config: AggregationConfig) {
		this.config = config;
		this.sidPre = preliminarySessionId(config);
		this.parts = new PublicParts(this);
		this.graph = cohortGraph(this.selected, config.cohort, config.graphSeed);
	}

	/** The member that collects the inputs. */
	get coordinator(): PeerId {
		return this.config.coordinator;
	}

	get self(): PeerId {
		return this.config.self.peer;
	}

	/** Returns the members of `peers` whose answer is worth waiting for. */
	awaited(peers: readonly PeerId[]): PeerId[] {
		if (this.unreachable.size === 0) return [...peers];
		return peers.filter((peer) => !this.unreachable.has(peer));
	}

	/** Whether the graph is a ring. Only then do members pass data on to each other. */
	get isSparse(): boolean {
		return this.config.cohort.graph === "ring";
	}

	/** Whether this node may send another member the messages of AGG-15 and AGG-16. */
	relaysWith(peer: PeerId): boolean {
		return this.isSparse && peer !== this.self;
	}

	/** The electorate. */
	get members(): readonly PeerId[] {
		return this.config.electorate.members;
	}

	get admission(): Admission {
		const { round, buffer } = this.config;
		return { isSelected: (member) => this.graph.positionOf(member) >= 0, round, buffer };
	}

	/**
	 * Returns the members whose signed inputs `member` receives: its neighborhood, or all if there are public
	 * parts.
	 */
	shownTo(member: PeerId): readonly PeerId[] {
		if (this.config.publicBytes !== undefined) return this.graph.members;
		return this.graph.positionOf(member) < 0 ? [] : neighbourhoodOf(this.graph, member);
	}

	get computations(): PublicComputations {
		return this.config.computations ?? OWN_COMPUTATIONS;
	}

	/** The members that may contribute. */
	get selected(): readonly PeerId[] {
		return this.config.selected ?? this.members;
	}
}
