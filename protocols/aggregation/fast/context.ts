/** The public state of a fast session. Every participant can derive it, including one that does not contribute. */

import { MIN_SCATTERED_LENGTH } from "#crypto/aggregation/fastSums.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { DOMAIN } from "../wire/sessionId.ts";
import { type FastMessage, MAX_SLICES } from "./messages.ts";
import { shareThreshold } from "./rules.ts";

export type FastOutbox = Outbox<FastMessage>;

export interface FastConfig extends AggregationConfig {
	/** U, sorted: the members that must all contribute. */
	readonly selected: readonly PeerId[];
	/** Whether the job has `aggregation.pipelined`: each member sums several slices, also if inputs are validated. */
	readonly isPipelined?: boolean | undefined;
	/** Overrides {@link MIN_SCATTERED_LENGTH} in simulations. It must be the same at every member. */
	readonly minimumScatteredLength?: number | undefined;
}

/** A range of coordinates that one member sums. */
export interface Slice {
	readonly owner: PeerId;
	/** The first coordinate. */
	readonly offset: number;
	/** The number of coordinates. */
	readonly length: number;
}

export class FastContext extends Context {
	readonly sid: Uint8Array;
	/** The number of shares that rebuild a self seed. */
	readonly threshold: number;
	readonly slices: readonly Slice[];
	readonly isPipelined: boolean;
	/** The session in the form that input validation expects. */
	readonly sharing: Sharing;

	constructor(config: FastConfig) {
		super(config);
		const { graph, sidPre, selected: members } = this;
		this.threshold = shareThreshold(config.electorate, members.length);
		this.slices = slicesOf(config);
		this.isPipelined = config.isPipelined === true;
		const sid = hashFields(`${DOMAIN}/fast`, sidPre, config.coordinator, this.slices.length);
		this.sid = sid;
		const { threshold } = this;
		const roster = { graph, sidPre, sid, rosterRoot: sid, members, adverts: new Map(), threshold };
		this.sharing = { roster, cohort: members, bundles: new Map(), shareSetHash: sid, hasAllEdges: true };
	}

	/** Whether the members sum slices (reduce-scatter). Otherwise the leader sums the whole vector. */
	get isScattered(): boolean {
		return this.slices.length > 1;
	}

	/** The members of U other than this node. */
	get mates(): readonly PeerId[] {
		return this.graph.matesOf(this.self);
	}
}

/** Whether a session's vectors are long enough for reduce-scatter, and its job allows that. */
export function scatters(config: FastConfig): boolean {
	const { length, screening, isPipelined, minimumScatteredLength = MIN_SCATTERED_LENGTH } = config;
	return length >= minimumScatteredLength && (isPipelined === true || screening === undefined);
}

/** A pipelined slice has about half the scattered minimum, so that one is masked or summed while others travel. */
function slicesOf(config: FastConfig): Slice[] {
	const { length, selected, isPipelined, minimumScatteredLength = MIN_SCATTERED_LENGTH } = config;
	if (!scatters(config)) return [{ owner: config.coordinator, offset: 0, length }];

	const wanted = isPipelined ? Math.ceil((2 * length) / (minimumScatteredLength * selected.length)) : 1;
	const count = selected.length * Math.min(wanted, Math.floor(MAX_SLICES / selected.length));
	// Eight coordinates fill whole bytes in every ring.
	const step = 8 * Math.ceil(length / (8 * count));
	return Array.from({ length: Math.ceil(length / step) }, (_, index) => ({
		owner: selected[index % selected.length] as PeerId,
		offset: index * step,
		length: Math.min(step, length - index * step),
	}));
}
