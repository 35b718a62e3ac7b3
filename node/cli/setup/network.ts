/** Turns the addresses that an operator types into the `network` section of node.yaml. */

import { isIP } from "node:net";
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { misuse } from "../../api/misuse.ts";
import type { NodeConfig } from "../../config/schema.ts";
import { freePort } from "../../network/freePort.ts";
import { locateService } from "../common/service.ts";
import { createConflictError, type NetworkFlags } from "./flags.ts";

export const DEFAULT_PORT = 4001;
export const HTTPS_PORT = 443;
/** Errors name these flags for a new node, which has no node.yaml to edit. */
export const ADDRESS_FLAGS = { listen: "--listen", announce: "--public-address" };
const FIRST_UNPRIVILEGED_PORT = 1024;
const HOST_NAME = /^(?=.{1,253}$)(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?\.)*[a-z](?:[a-z\d-]{0,61}[a-z\d])?$/i;

interface Endpoint {
	readonly host: string;
	readonly port: number;
}

/** Only the keys that the answers set. */
export interface NetworkSection {
	readonly listen?: string[];
	readonly announce?: string[];
	readonly webSocket?: { readonly listen: string[]; readonly tls: { certificate: string; key: string } };
}

/** Parses `PORT`, `IP` or `IP:PORT`. @throws AlthingError `usage.invalid` */
export function parseListenAddress(text: string, defaultPort: number): Endpoint {
	const endpoint = splitEndpoint(/^\d+$/.test(text) ? `0.0.0.0:${text}` : text, defaultPort);
	if (endpoint !== undefined && isIP(endpoint.host) !== 0) return endpoint;
	throw misuse(
		`"${text}" is not an address to listen on. Give a port from 1 to 65535, or an IP address of this machine with a port, such as 10.0.0.5:4001.`,
	);
}

/** Parses `HOST` or `HOST:PORT`. @throws AlthingError `usage.invalid` */
export function parsePublicAddress(text: string, defaultPort: number): Endpoint {
	const endpoint = splitEndpoint(text, defaultPort);
	const { host = "" } = endpoint ?? {};
	const isDialable = isIP(host) === 0 ? HOST_NAME.test(host) : !["0.0.0.0", "::"].includes(host);
	if (endpoint !== undefined && isDialable) return endpoint;
	throw misuse(
		`"${text}" is not a public address. Give a host name or an IP address, with an optional port, such as althing.example.org:4001.`,
	);
}

function splitEndpoint(text: string, defaultPort: number): Endpoint | undefined {
	// A multiaddr has no place for an IPv6 zone.
	if (text.includes("%")) return undefined;
	if (isIP(text) === 6) return { host: text, port: defaultPort };
	const [, host, digits] = /^\[(.+)\](?::(\d+))?$/.exec(text) ?? /^([^:]+)(?::(\d+))?$/.exec(text) ?? [];
	const port = digits === undefined ? defaultPort : Number(digits);
	return host !== undefined && port >= 1 && port <= 65_535 ? { host, port } : undefined;
}

function formatMultiaddr({ host, port }: Endpoint, suffix: string): string {
	const protocol = isIP(host) === 0 ? "dns4" : `ip${isIP(host)}`;
	return `/${protocol}/${host}/tcp/${port}${suffix}`;
}

/** Returns the TCP port of a multiaddr, or 0 if it names none. */
function readPort(address: string): number {
	return Number(/\/tcp\/(\d+)/.exec(address)?.[1] ?? 0);
}

/**
 * @param isService whether the certificate and key are read from the service's copies
 * @param ownPort takes the place of the default port, which belongs to the system service
 * @throws AlthingError `usage.invalid`
 */
export function buildNetworkSection(
	flags: NetworkFlags,
	isService: boolean,
	ownPort?: number,
): NetworkSection {
	const { listen, publicAddress, certificate, key } = flags;
	if ((certificate === undefined) !== (key === undefined))
		throw misuse("--certificate and --key must be given together.");
	if (listen === false) {
		if ((publicAddress ?? certificate) === undefined) return { listen: [] };
		throw misuse("--no-listen cannot be combined with --public-address or --certificate.");
	}

	const [defaultPort, suffix] =
		certificate === undefined ? [ownPort ?? DEFAULT_PORT, ""] : [HTTPS_PORT, "/wss"];
	const own = parseListenAddress(listen ?? "0.0.0.0", defaultPort);
	const addresses = [formatMultiaddr(own, suffix)];
	const announced = publicAddress !== undefined && {
		announce: [formatMultiaddr(parsePublicAddress(publicAddress, own.port), suffix)],
	};
	if (certificate === undefined || key === undefined)
		return { ...((listen ?? ownPort) !== undefined && { listen: addresses }), ...announced };

	const files = isService ? locateService() : { certificate: resolve(certificate), key: resolve(key) };
	const tls = { certificate: files.certificate, key: files.key };
	return { listen: [], ...announced, webSocket: { listen: addresses, tls } };
}

/** Returns the first TCP port that a configuration listens on, unless the system picks it. */
export function findPeerPort({ network }: NodeConfig): number | undefined {
	return readPort(network.listen[0] ?? "") || undefined;
}

/** Returns the port of a new node beside the system service: that of its public address, its earlier one, or a free one. */
export async function chooseOwnPort({ publicAddress }: NetworkFlags, earlier?: number): Promise<number> {
	const named =
		publicAddress === undefined ? undefined : parsePublicAddress(publicAddress, DEFAULT_PORT).port;
	const isUsable = (port = 0) => port >= FIRST_UNPRIVILEGED_PORT && port !== DEFAULT_PORT;
	return [named, earlier].find(isUsable) ?? freePort();
}

export function listListenAddresses({ network }: NodeConfig): string[] {
	return [...network.listen, ...network.webSocket.listen];
}

export function listensOnPrivilegedPort(config: NodeConfig): boolean {
	return listListenAddresses(config)
		.map(readPort)
		.some((port) => port > 0 && port < FIRST_UNPRIVILEGED_PORT);
}

/** @throws AlthingError `usage.contradicts_node` if an answer differs from the existing node's configuration */
export function requireSameSettings(
	{ organization, network }: NodeConfig,
	answers: Pick<NetworkFlags, "listen" | "relay" | "loopback"> & { organization?: string | undefined },
	section: NetworkSection,
	configFile: string,
): void {
	const isOnLoopback = network.listen.every((address) => address.startsWith("/ip4/127."));
	// With a certificate, an additional listener for plain TCP contradicts no answer.
	const plain = section.webSocket === undefined && answers.listen !== undefined ? section.listen : undefined;
	// A renewed certificate keeps the port that the node already serves.
	const keepsPort = answers.listen === undefined && network.webSocket.listen.length > 0;
	const settings: [string, unknown, unknown][] = [
		["organization.name", organization.name, answers.organization],
		["network.listen", network.listen, answers.loopback && !isOnLoopback ? "a loopback address" : plain],
		["network.announce", network.announce, section.announce],
		["network.relay.use", network.relay.use, answers.relay],
		["network.webSocket.listen", network.webSocket.listen, keepsPort ? undefined : section.webSocket?.listen],
		["network.webSocket.tls", network.webSocket.tls ?? null, section.webSocket?.tls],
	];
	for (const [key, found, wanted] of settings) {
		if (wanted === undefined || isDeepStrictEqual(found, wanted)) continue;
		throw createConflictError(
			key,
			`The existing node has ${key} ${JSON.stringify(found)}, but you specified ${JSON.stringify(wanted)}. Nothing was changed. To change the setting, edit ${configFile}, and run this command again.`,
		);
	}
}
