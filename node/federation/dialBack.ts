/**
 * Lets a member ask this node to dial it back, which tests that member's inbound port.
 *
 * The request names no address: this node dials those that it already knows for the caller. The caller can add to them
 * by announcing others, so the answer must not describe whatever is there. It says only whether the caller itself
 * completed a handshake, and every failure takes the same time. libp2p's AutoNAT cannot replace this, because it tests
 * no private address and reports no result for each member.
 */
import { once } from "node:events";
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { decodeMessageOf } from "../../protocols/wire.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import { TokenBucket } from "../network/libp2p/limits/tokenBucket.ts";
import { endpointOf } from "../network/libp2p/transports/endpoint.ts";

const METHOD = "dial-back";
/** Each member may ask this often at once, and then once every 20 seconds. */
export const DIAL_BACK_BURST = 10;
const DIAL_BACKS_PER_SECOND = 1 / 20;
/** The time that an answer gets beyond that of the dial. */
const ANSWER_MS = 6_000;
const MAX_BYTES = 256;

export const answerSchema = z.object({
	reached: z.boolean(),
	/** The IP address from which the caller's connection comes. The identify protocol reports it too. */
	seenAs: z.union([z.ipv4(), z.ipv6()]).optional(),
});

export type DialBackAnswer = z.infer<typeof answerSchema>;

/**
 * Answers members' requests.
 * @returns a function that unregisters the handler
 */
export function serveDialBack(network: Libp2pNetwork): () => void {
	const allowances = new Map<PeerId, TokenBucket>();
	return network.onRequest(METHOD, async (from) => {
		const nowMs = performance.now();
		const allowance = allowances.getOrInsertComputed(
			from,
			() => new TokenBucket(DIAL_BACKS_PER_SECOND, DIAL_BACK_BURST, nowMs),
		);
		if (!allowance.take(1, nowMs)) throw new AlthingError("network.busy", "Too many requests to dial back.");

		const deadline = AbortSignal.timeout(network.limits.probeMs);
		const { route } = await network.prober.probe(await network.routesTo(from), deadline);
		// The time of a failure would show whether a port is closed, filtered or open.
		if (route === undefined && !deadline.aborted) await once(deadline, "abort");

		const seenAs = network
			.connectionsTo(from)
			.filter(({ direction }) => direction === "inbound")
			.map(({ remoteAddr }) => endpointOf(remoteAddr)?.host)
			.find((host) => host !== undefined && answerSchema.shape.seenAs.safeParse(host).success);
		return { body: encodeCanonical({ reached: route !== undefined, ...(seenAs && { seenAs }) }) };
	});
}

/** Returns undefined if the member refuses, gives no answer in time, or gives one that cannot be read. */
export async function askDialBack(
	network: Pick<Libp2pNetwork, "request" | "limits">,
	member: PeerId,
): Promise<DialBackAnswer | undefined> {
	const timeoutMs = network.limits.probeMs + ANSWER_MS;
	try {
		const { body } = await network.request(member, METHOD, { body: new Uint8Array() }, { timeoutMs });
		return decodeMessageOf("federation", answerSchema, body, MAX_BYTES);
	} catch {
		return undefined;
	}
}
