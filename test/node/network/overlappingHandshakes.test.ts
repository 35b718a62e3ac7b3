/** Connection limits, for peers that are all authenticated before any has chosen its multiplexer. */
import { noise } from "@chainsafe/libp2p-noise";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { expect, it, onTestFinished } from "vitest";
import { multiplexer, pingService } from "#node/network/libp2p/config.ts";
import { transport } from "#node/network/libp2p/transports/transports.ts";
import { federationNames } from "#node/network/libp2p/wire/names.ts";
import { relayNamed } from "../relay/relays.ts";
import { FEDERATION, startNode, TestMembership } from "./fixtures.ts";

const PEERS = 5;

function noiseWithoutMultiplexer(components: Parameters<ReturnType<typeof noise>>[0]) {
	const prologueBytes = federationNames(FEDERATION, "test").prologue;
	const cipher = noise({ prologueBytes })(components);
	return {
		protocol: cipher.protocol,
		secureInbound: cipher.secureInbound.bind(cipher),
		secureOutbound: (...[connection, options]: Parameters<typeof cipher.secureOutbound>) =>
			cipher.secureOutbound(connection, { ...options, skipStreamMuxerNegotiation: true }),
	};
}

async function countAdmitted(address: string): Promise<number> {
	const everyone = Promise.withResolvers<boolean>();
	let authenticated = 0;
	const enter = async () => {
		const peer = await createLibp2p({
			transports: [transport({ maxConnections: 1 })],
			connectionEncrypters: [noiseWithoutMultiplexer],
			streamMuxers: [multiplexer()],
			services: { ping: pingService() },
			connectionGater: {
				denyOutboundEncryptedConnection() {
					if (++authenticated === PEERS) everyone.resolve(false);
					return everyone.promise;
				},
			},
		});
		onTestFinished(() => peer.stop());
		await peer.services.ping.ping(multiaddr(address));
	};
	const outcomes = await Promise.allSettled(Array.from({ length: PEERS }, enter));
	return outcomes.filter(({ status }) => status === "fulfilled").length;
}

it.each([2, PEERS])("a node with %i slots for strangers admits that many", async (maxStrangers) => {
	const node = await startNode("a", new TestMembership(["a"]), { limits: { maxStrangers } });
	expect(await countAdmitted(node.addresses()[0]!)).toBe(maxStrangers);
});

it.each([2, PEERS])("a relay with %i slots admits that many", async (peers) => {
	const relay = await relayNamed("r", { limits: { peers } });
	expect(await countAdmitted(relay.address)).toBe(peers);
});
