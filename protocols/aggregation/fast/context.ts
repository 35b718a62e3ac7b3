/** The public state of a fast session. Every participant can derive it, including one that does not contribute. */
import { packedSize } from "../../../crypto/masking/ringPacking.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { DOMAIN } from "../wire/sessionId.ts";
import type { FastMessage } from "./messages.ts";
import { shareThreshold } from "./rules.ts";

export type FastOutbox = Outbox<FastMessage>;

/** From this many coordinates on, a second delay costs less than sending every vector through the leader. */
export const MIN_SCATTERED_LENGTH = 2 ** 20;

export interface FastConfig extends AggregationConfig {
	/** U, sorted: the members that must all contribute. */
	readonly selected: readonly PeerId[];
	/** Overrides {@link MIN_SCATTERED_LENGTH} in simulations. It must be the same at every member. */
	readonly minimumScatteredLength?: number | undefined;
}

/** A range of coordinates that one member sums. */
export interface Slice {
	readonly owner: PeerId;
	/** The number of coordinates. */
	readonly length: number;
	readonly startByte: number;
	readonly sizeBytes: number;
}

export class FastContext extends Context {
	readonly sid: Uint8Array;
	/** The number of shares that rebuild a self seed. */
	readonly threshold: number;
	readonly slices: readonly Slice[];
	/** The session in the form that input validation expects. */
	readonly sharing: Sharing;

	constructor(config: FastConfig) {
		super(config);
		const { graph, sidPre, selected: members } = this;
		this.threshold = shareThreshold(config.electorate, members.length);
		this.slices = slicesOf(config);
		const sid = hashFields(`${DOMAIN}/fast`, sidPre, config.coordinator, this.slices.length);
		this.sid = sid;
		const { threshold } = this;
		const roster = { graph, sidPre, sid, rosterRoot: sid, members, adverts: new Map(), threshold };
		this.sharing = { roster, cohort: members, bundles: new Map(), shareSetHash: sid, hasAllEdges: true };
	}

	/** Whether the members sum one slice each (reduce-scatter). Otherwise the leader sums the whole vector. */
	get isScattered(): boolean {
		return this.slices.length > 1;
	}

	/** The members of U other than this node. */
	get mates(): readonly PeerId[] {
		return this.graph.matesOf(this.self);
	}
}

/** Validated inputs stay whole, because the leader must compare each with its author's statement. */
function slicesOf(config: FastConfig): Slice[] {
	const { length, modulusBits, selected, minimumScatteredLength = MIN_SCATTERED_LENGTH } = config;
	const isScattered = config.screening === undefined && length >= minimumScatteredLength;
	const owners = isScattered ? selected : [config.coordinator];
	// Eight coordinates fill whole bytes in every ring.
	const step = 8 * Math.ceil(length / (8 * owners.length));
	return owners.slice(0, Math.ceil(length / step)).map((owner, index) => {
		const count = Math.min(step, length - index * step);
		const startByte = packedSize(index * step, modulusBits);
		return { owner, length: count, startByte, sizeBytes: packedSize(count, modulusBits) };
	});
}
