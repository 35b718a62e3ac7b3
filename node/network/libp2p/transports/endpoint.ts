/** Reads a multiaddr as a host, a port and a transport, and decides whether it is dialed through the proxy. */
import { isIP } from "node:net";
import { isPrivateIp } from "@libp2p/utils";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Target } from "#node/outbound/connector.ts";

const SHAPE =
	/^(?:ip6zone )?(?:ip[46]|dns[46]?) tcp(?: (ws|wss|tls ws|tls sni ws)(?: http-path)?)?(?: p2p)?$/;
const FAMILIES: Readonly<Record<string, 4 | 6>> = { ip4: 4, dns4: 4, ip6: 6, dns6: 6 };

export interface Endpoint {
	readonly kind: "tcp" | "ws" | "wss";
	readonly host: string;
	readonly port: number;
	readonly family: 4 | 6 | undefined;
	/** The name in `/tls/sni/NAME/ws`. */
	readonly serverName: string | undefined;
	/** The path of a WebSocket, without its first slash. */
	readonly path: string;
}

/** Returns undefined for an address of another transport, such as a relay's. */
export function endpointOf(address: Multiaddr): Endpoint | undefined {
	const parts = address.getComponents();
	const shape = SHAPE.exec(parts.map(({ name }) => name).join(" "));
	const hostPart = parts.find(({ name }) => name !== "ip6zone");
	if (shape === null || hostPart === undefined) return undefined;
	const part = (wanted: string) => parts.find(({ name }) => name === wanted)?.value;
	const [zone, layers] = [part("ip6zone"), shape[1]];
	return {
		kind: layers === undefined ? "tcp" : layers === "ws" ? "ws" : "wss",
		host: `${hostPart.value}${zone === undefined ? "" : `%${zone}`}`,
		port: Number(part("tcp")),
		family: FAMILIES[hostPart.name],
		serverName: part("sni"),
		path: (part("http-path") ?? "").replace(/^\//, ""),
	};
}

/**
 * Web proxies usually allow only port 443, and many machines set HTTPS_PROXY for other programs. Other ports and
 * private addresses are therefore dialed directly, unless the address is a secure WebSocket.
 */
export function targetOf({ kind, host, port, family, serverName }: Endpoint): Target {
	if (kind === "wss") return { host: serverName ?? host, port, family, usesProxy: true, tls: {} };
	const isPrivate = isIP(host) !== 0 && isPrivateIp(host) === true;
	return { host, port, family, usesProxy: port === 443 && !isPrivate };
}
