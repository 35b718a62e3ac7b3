/** The relay's process: checks its options, and runs the server and the health endpoints until a signal arrives. */
import { isIP } from "node:net";
import { Registry } from "prom-client";
import { AlthingError } from "../../crypto/error.ts";
import { isPeerId, type PeerId, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import type { ExitCode } from "../lifecycle/exitCodes.ts";
import { createHealthServer } from "../lifecycle/healthServer.ts";
import { createLifecycle } from "../lifecycle/lifecycle.ts";
import { createLogger } from "../logging/logger.ts";
import { parseAddress, withPeer } from "../network/libp2p/discovery/addresses.ts";
import { type Endpoint, endpointOf } from "../network/libp2p/transports/endpoint.ts";
import { certificateProblem } from "../outbound/checks.ts";
import { openServerCertificate, type ServerCertificate } from "../outbound/serverCertificate.ts";
import { openRelayIdentity } from "./identity.ts";
import { startRelay } from "./server.ts";

/** The options of `althing relay`. */
export interface RelayFlags {
	readonly listen?: readonly string[];
	readonly announce?: readonly string[];
	readonly federation?: string;
	readonly certificate?: string;
	readonly key?: string;
	readonly only?: readonly string[];
	readonly healthPort?: number;
	readonly healthHost?: string;
}

export interface RelayContact {
	readonly peer: PeerId;
	readonly addresses: readonly string[];
}

const DEFAULT_LISTEN = ["/ip4/0.0.0.0/tcp/4001"];

/**
 * Returns the addresses that the relay will have, and creates its key if necessary.
 * @throws AlthingError `config.bad_relay`; like {@link openRelayIdentity}
 */
export async function relayContact(dataDirectory: string, flags: RelayFlags): Promise<RelayContact> {
	const { listen, announce } = checkedAddresses(flags);
	const addresses = announce.length > 0 ? announce : listen;
	const vague = addresses.find((address) => !isDialable(address));
	if (vague !== undefined)
		throw badRelay(`Members cannot dial ${vague}. Add --announce with this machine's public name and port`);
	const { peer } = signingKeyFromSeed(await openRelayIdentity(dataDirectory));
	return { peer, addresses: addresses.map((address) => withPeer(address, peer)) };
}

/**
 * Starts the relay and handles SIGTERM and SIGINT. `stopped` resolves with the exit code.
 * @throws AlthingError `config.bad_relay`, `network.bad_certificate`; like {@link startRelay}
 */
export async function runRelay(
	dataDirectory: string,
	flags: RelayFlags,
): Promise<{ contact: RelayContact; stopped: Promise<ExitCode> }> {
	const { federation: federationId = "", only, healthPort, healthHost } = flags;
	const { listen, announce } = checkedAddresses(flags);
	if (!/^[0-9a-f]{64}$/.test(federationId))
		throw badRelay(
			"--federation needs the id of the federation to serve: the 64 hex digits that `althing federation show` prints. Before the federation exists, use --print-address to get the address for its founder",
		);
	const unknown = only?.find((peer) => !isPeerId(peer));
	if (unknown !== undefined)
		throw badRelay(`--only ${unknown} is not a peer id. \`althing status\` prints a node's`);
	if (healthPort !== undefined && healthPort > 65_535) throw badRelay("--health-port must be at most 65535");
	if (healthHost !== undefined && (healthPort === undefined || isIP(healthHost) === 0))
		throw badRelay("--health-host needs an IP address of this machine, such as 0.0.0.0, and --health-port");
	const log = createLogger({ level: "info" });
	const webSocket = { listen, tls: certificateFiles(listen, flags) };
	const certificate = await openServerCertificate(process.cwd(), { announce, webSocket }, log);
	const identitySeed = await openRelayIdentity(dataDirectory);
	const lifecycle = createLifecycle({ log });
	lifecycle.handleSignals();
	const { addresses } = await lifecycle.start(async (start) => {
		const registry = new Registry();
		const settings = { identitySeed, federationId, listen, announce, certificate, only, log };
		const relay = await start("relay", () =>
			startRelay({ ...settings, ...(healthPort === undefined ? {} : { metrics: registry }) }),
		);
		if (certificate !== undefined) await start("certificate", () => watchCertificate(certificate, log));
		if (healthPort === undefined) return relay;
		const ready = () => ({ relay: lifecycle.ready || "not running" });
		const health = createHealthServer({
			host: healthHost ?? "127.0.0.1",
			port: healthPort,
			registry,
			ready,
			setting: "--health-port",
		});
		await start("health", () => health.start().then(() => health));
		return relay;
	});
	log.info({ addresses }, "the relay is running");
	return { contact: { peer: signingKeyFromSeed(identitySeed).peer, addresses }, stopped: lifecycle.stopped };
}

/** A relay has no doctor and no alerts, so its log warns of the certificate's expiry: at the start, and then daily. */
function watchCertificate(
	certificate: ServerCertificate,
	log: { warn(facts: object, message: string): void },
) {
	async function look(): Promise<void> {
		const problem = await certificateProblem(certificate);
		if (problem !== undefined)
			log.warn(
				{ detail: problem.detail },
				"renew the files of --certificate and --key; no restart is needed",
			);
	}

	void look();
	const timer = setInterval(look, 86_400_000).unref();
	return { stop: async () => clearInterval(timer) };
}

function checkedAddresses({ listen: given, announce = [] }: RelayFlags) {
	const invalid = [...(given ?? []), ...announce].find(
		(text) => endpointIn(text) === undefined || text.includes("/p2p/"),
	);
	if (invalid !== undefined)
		throw badRelay(
			`${invalid} is not an address such as /ip4/0.0.0.0/tcp/4001 or /dns4/relay.example.org/tcp/443/wss`,
		);
	const vague = announce.find((address) => !isDialable(address));
	if (vague !== undefined)
		throw badRelay(`--announce needs a host and port that members can dial, not ${vague}`);
	const listen = given ?? (announce.length > 0 ? [...new Set(announce.map(listenerFor))] : DEFAULT_LISTEN);
	// A load balancer may change the port or end TLS, but not the transport.
	const unserved = announce.find((address) =>
		listen.every((own) => transportOf(own) !== transportOf(address)),
	);
	if (unserved !== undefined)
		throw badRelay(
			`Members would dial ${unserved}, but no --listen address accepts ${transportOf(unserved)}. Add --listen ${listenerFor(unserved)}`,
		);
	return { listen, announce };
}

/** Returns the address that accepts, on every interface, what members send to an announced one. */
function listenerFor(announced: string): string {
	const { kind, port, family } = endpointIn(announced) as Endpoint;
	return `${family === 6 ? "/ip6/::" : "/ip4/0.0.0.0"}/tcp/${port}${kind === "tcp" ? "" : `/${kind}`}`;
}

function transportOf(address: string): string {
	return endpointIn(address)?.kind === "tcp" ? "plain TCP" : "WebSockets";
}

function certificateFiles(listen: readonly string[], { certificate, key }: RelayFlags) {
	const secure = listen.find((address) => endpointIn(address)?.kind === "wss");
	if (secure !== undefined && certificate !== undefined && key !== undefined) return { certificate, key };
	if (secure !== undefined) throw badRelay(`Listening on ${secure} needs --certificate and --key`);
	if (certificate === undefined && key === undefined) return undefined;
	throw badRelay("--certificate and --key need a --listen address such as /ip4/0.0.0.0/tcp/443/wss");
}

function endpointIn(text: string): Endpoint | undefined {
	const address = parseAddress(text);
	return address && endpointOf(address);
}

function isDialable(address: string): boolean {
	const { host = "", port } = endpointIn(address) ?? {};
	return port !== 0 && !["0.0.0.0", "::"].includes(host);
}

function badRelay(message: string): AlthingError {
	return new AlthingError("config.bad_relay", `${message}.`);
}
