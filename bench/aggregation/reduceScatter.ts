/** The traffic and transfer time of one fast round with reduce-scatter, against the limit of any all-reduce. */

import { MAX_FAST_MEMBERS, MIN_SCATTERED_LENGTH } from "../../crypto/aggregation/fastSums.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { PairKeys } from "../../protocols/aggregation/fast/pairKeys.ts";
import type { SumMessage } from "../../protocols/aggregation/index.ts";
import { vectorTimeMs } from "../../protocols/aggregation/runtime/vectorTime.ts";
import type { FastOptions } from "../../protocols/aggregation/sum/fastPath.ts";
import { DEFAULT_TIMING } from "../../protocols/aggregation/sum/sumDecision.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { phaseTimeoutMs } from "../../src/jobs/keys/commonKeys.ts";
import { keysForTests } from "../../test/protocols/aggregation/cohortSimulation.ts";
import type { Bench } from "../bench.ts";
import { encodeSumMessage, inputOf, isSumOf } from "./secaggSetting.ts";
import { SharedLinks } from "./sharedLinks.ts";
import { sumInOneProcess } from "./sumInOneProcess.ts";

type Options = Record<"sites" | "parameters" | "scale" | "megabits" | "rtt", readonly number[]>;
type Setting = Record<keyof Options, number>;

export const reduceScatter: Bench<Options> = {
	name: "reduce-scatter",
	summary: "simulated traffic and transfer time of a fast round with a large model",
	options: {
		sites: { description: `numbers of sites, 3 to ${MAX_FAST_MEMBERS}`, default: [5, 10, 20] },
		parameters: { description: "parameters of the model, at 32 bits each", default: [25_000_000] },
		scale: {
			description: "divides the vectors' length and their link rate; 1 runs the full size",
			default: [20],
		},
		megabits: { description: "Mbit/s of each site's uplink, and of its downlink", default: [100] },
		rtt: { description: "round-trip time in milliseconds", default: [80] },
	},
	libraries: [],
	notes: [
		"The fast session and its consensus run in virtual time, from the inputs until the last site has the sum. Every sum is checked.",
		"A site's connections share its links equally. A computation takes 1 ms. TCP, encryption and the grants of payloads are not simulated.",
		"The limit is 2(n - 1)/n vectors on each link, without latency.",
		"In a scaled run, vectors count at full size, on the links and in the leader's timeouts. Other messages and the latency are not scaled.",
	],
	async run(options) {
		const first = (name: keyof Options) => options[name][0] ?? Number.NaN;
		const [parameters, scale, megabits, rtt] = [
			first("parameters"),
			first("scale"),
			first("megabits"),
			first("rtt"),
		];
		const areSites = options.sites.every((n) => Number.isInteger(n) && n >= 3 && n <= MAX_FAST_MEMBERS);
		if (!(areSites && scale >= 1 && parameters > 0 && parameters % scale === 0 && megabits > 0 && rtt >= 0))
			throw new AlthingError(
				"bench.bad_option",
				`Give 3 to ${MAX_FAST_MEMBERS} sites, a scale that divides the parameters, a positive link rate and a round-trip time.`,
			);
		const size =
			scale === 1 ? "at full size" : `with the vectors and their link rate both scaled down ${scale} times`;
		const title = `${parameters} parameters at ${megabits} Mbit/s and ${rtt} ms RTT, simulated ${size}`;
		return [
			{ title, rows: options.sites.map((sites) => measure({ sites, parameters, scale, megabits, rtt })) },
		];
	},
};

function measure({ sites, parameters, scale, megabits, rtt }: Setting) {
	const keys = keysForTests(sites);
	const peers = keys.map(({ peer }) => peer);
	const ring = { length: parameters / scale, modulusBits: 32 } as const;
	const bytesPerMs = megabits * 125;
	// The protocol adds time for its vectors to each timeout, but knows only their scaled length.
	const unseenMs = (vectors: number) => (scale - 1) * vectorTimeMs(ring, vectors);
	const { heartbeatMs, suspicionMs, stallMs } = DEFAULT_TIMING;
	const timing = { heartbeatMs, suspicionMs: suspicionMs + unseenMs(1), stallMs: stallMs + unseenMs(sites) };
	let links!: SharedLinks<SumMessage>;
	let endMs = 0;
	const sums = sumInOneProcess({
		keys,
		corruption: Math.floor((sites - 1) / 3),
		rules: { ...ring, round: 1, minimumSurvivors: sites, cohort: { graph: "complete" } },
		phaseTimeoutMs: phaseTimeoutMs.parse(undefined) + unseenMs(sites),
		latencyMs: rtt / 2,
		optionsOf: (self) => ({ timing, fast: afterFullRound(self, peers, scale) }),
		input: (index) => inputOf(index, ring),
		watch(simulation) {
			links = new SharedLinks(simulation, bytesPerMs);
			simulation.intercept((envelope) => {
				links.send(
					envelope,
					encodeSumMessage(envelope.message).length + scale * (envelope.blob?.length ?? 0),
				);
				return [];
			});
			simulation.onOutput((_, { kind }, nowMs) => {
				if (kind === "released") endMs = nowMs;
			});
		},
	});
	if (!sums.every((released) => released?.isFast && isSumOf([...peers.keys()], released.sum, ring)))
		throw new Error(
			`The fast session did not give all ${sites} sites the sum. The links may be too slow for its timeouts.`,
		);
	const limitBytes = (4 * parameters * 2 * (sites - 1)) / sites;
	return {
		sites,
		"busiest uplink MB": Math.max(...links.sentBytes.values()) / 1e6,
		"busiest downlink MB": Math.max(...links.receivedBytes.values()) / 1e6,
		"limit MB": limitBytes / 1e6,
		"transfer s": endMs / 1000,
		"limit s": limitBytes / bytesPerMs / 1000,
		"transfer / limit": (endMs * bytesPerMs) / limitBytes,
	};
}

/** Returns what a site keeps from a full round 0 with all sites. */
function afterFullRound(self: PeerId, survivors: readonly PeerId[], scale: number): FastOptions {
	const keys = new PairKeys();
	const mates = survivors.filter((peer) => peer !== self);
	keys.renew(0, new Map(mates.map((mate) => [mate, hashFields("bench/pair-key", ...[self, mate].sort())])));
	return {
		keys,
		survivors,
		isAllowedBy: () => true,
		isPipelined: true,
		minimumScatteredLength: MIN_SCATTERED_LENGTH / scale,
	};
}
