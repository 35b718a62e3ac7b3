/** Multiaddr helpers, listen errors and reachability diagnostics. */
import { once } from "node:events";
import { createServer } from "node:net";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import { AlthingError, unlessThrown } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { whyNotListening } from "../../listenFailure.ts";
import type { NetworkOptions } from "../options.ts";
import { isRelayed } from "../wire/circuits.ts";

/** Parses a multiaddr, or returns undefined if the text is invalid. */
export function parseAddress(text: string): Multiaddr | undefined {
	return unlessThrown(() => multiaddr(text));
}

/** Appends the peer's id to an address, so that only that peer can answer. */
export function withPeer(address: string, peer: PeerId): string {
	return address.endsWith(`/p2p/${peer}`) ? address : `${address}/p2p/${peer}`;
}

/** The options that set the addresses to listen on and to announce, for a command that does not read them from node.yaml. */
interface AddressFlags {
	readonly listen: string;
	readonly announce: string;
}

/**
 * Converts a libp2p startup error to `network.port_taken` or `network.cannot_listen`.
 */
export function listenError(error: unknown, listen: readonly string[], flags?: AddressFlags): unknown {
	const text = String((error as Error).message);
	const taken = /EADDRINUSE[^\n]*?(\d+)\s*$/m.exec(text);
	if (taken === null) {
		// Each address that failed begins a paragraph: "ADDRESS: Error: listen CODE: ...", and a stack.
		const [, address = listen.join(", "), failure = text] = /^\s*(\/\S+): (?:\w+: )?(.+)$/m.exec(text) ?? [];
		const code = /\bE[A-Z]{3,}\b/.exec(failure)?.[0];
		const reason =
			whyNotListening(code, flags?.announce) ?? `${failure}. Choose an address with /tcp/ and a port`;
		return new AlthingError(
			"network.cannot_listen",
			`Cannot listen on ${address}, from ${flags?.listen ?? "network.listen"}: ${reason}.`,
			{ listen, address, reason: code },
			{ cause: error },
		);
	}
	const port = Number(taken[1]);
	const where = flags === undefined ? "under network.listen in node.yaml" : `with ${flags.listen}`;
	return new AlthingError(
		"network.port_taken",
		`Port ${port} is already in use on this machine; stop the other program, or choose another port ${where}.`,
		{ port, listen },
		{ cause: error },
	);
}

/**
 * Checks that the listen addresses can be bound, for a node whose network has not started.
 * @throws AlthingError `network.port_taken`, `network.cannot_listen`
 */
export async function requireListenable(listen: readonly string[], flags?: AddressFlags): Promise<void> {
	for (const address of listen) {
		const [, host, port] = /^\/ip[46]\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? [];
		if (host === undefined || port === "0") continue;
		const server = createServer();
		server.listen({ host, port: Number(port) });
		try {
			await once(server, "listening");
		} catch (error) {
			throw listenError(new Error(`${address}: ${error}`), listen, flags);
		}
		server.close();
		await once(server, "close");
	}
}

/** Returns notes for `doctor` on how a node with these addresses can be reached. */
export function reachabilityNotes(addresses: readonly string[], options: NetworkOptions): string[] {
	const notes: string[] = [];
	const direct = addresses.filter((address) => !isRelayed(address));
	if (addresses.some(isRelayed)) notes.push("Reachable through a relay.");
	else if (direct.length === 0)
		notes.push("No listen address: this node can dial others but cannot be dialed.");
	else if (direct.every((address) => /\/ip4\/127\.|\/ip6\/::1\//.test(address))) {
		notes.push("Only loopback addresses: other machines cannot dial this node.");
	} else if (
		direct.every((address) => /\/ip4\/(127\.|10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.)/.test(address))
	) {
		notes.push("Only private addresses: nodes outside this network need port forwarding or a relay.");
	}
	if (options.relay?.serve === true) notes.push("Relays for other members.");
	return notes;
}
