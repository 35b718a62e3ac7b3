/**
 * SSRF protection: decides which addresses an integration may connect to. An attacker who controls a DNS name
 * could otherwise point it into the node's network.
 */
import { isIP } from "node:net";
import ipaddr from "ipaddr.js";
import { AlthingError } from "#crypto/error.ts";

const PRIVATE_RANGES = new Set(["loopback", "private", "carrierGradeNat", "uniqueLocal"]);
/** Cloud metadata addresses that are not link-local: AWS (two), Google, Alibaba and Azure. */
const METADATA = new Set([
	"fd00:ec2::254",
	"fd00:ec2::23",
	"fd20:ce::254",
	"100.100.100.200",
	"168.63.129.16",
]);
/** Names without a dot, and the suffixes that are reserved for private networks. */
const PRIVATE_NAME = /^[^.]+\.?$|\.(?:localhost|localdomain|local|internal|home\.arpa)\.?$/i;
const GLOBAL_UNICAST = ipaddr.IPv6.parseCIDR("2000::/3");
const HOW_TO_ALLOW = "To allow it, set allowPrivate: true for this destination in node.yaml";
const NAT64 = ipaddr.IPv6.parseCIDR("64:ff9b::/96");

/**
 * Classifies an address. IPv4 embedded in IPv6 (mapped, NAT64) is classified as the embedded address. Tunnels
 * (6to4, Teredo) and all other ranges are `reserved`.
 */
export function scopeOf(text: string): "public" | "private" | "reserved" {
	if (isIP(text) === 0 || text.includes("%")) return "reserved";
	// Normalize through URL, because the library would treat ::a.b.c.d as a mapped address.
	const address = ipaddr.parse(isIP(text) === 6 ? new URL(`http://[${text}]`).hostname.slice(1, -1) : text);
	const isV6 = address instanceof ipaddr.IPv6;
	if (isV6 && (address.isIPv4MappedAddress() || address.match(NAT64)))
		return scopeOf(address.toByteArray().slice(-4).join("."));
	if (METADATA.has(address.toString())) return "reserved";
	if (PRIVATE_RANGES.has(address.range())) return "private";
	return address.range() === "unicast" && (!isV6 || address.match(GLOBAL_UNICAST)) ? "public" : "reserved";
}

/** @throws AlthingError `egress.address_refused` */
export function requireAllowed(
	host: string,
	address: string,
	{ allowPrivate, isEncrypted }: { readonly allowPrivate: boolean; readonly isEncrypted: boolean },
): void {
	const named = host === address ? host : `${host} (${address})`;
	const refuse = (why: string) => new AlthingError("egress.address_refused", `${named} ${why}.`, { host });
	const scope = scopeOf(address);
	if (scope === "reserved") throw refuse("is a link-local or reserved address, which is never allowed");
	if (scope === "private" && !allowPrivate) throw refuse(`is a private address. ${HOW_TO_ALLOW}`);
	if (scope === "public" && !isEncrypted) throw refuse("is a public address: use TLS");
}

/**
 * Checks a name that a proxy resolves, so that the node never sees its address. TLS covers other names that point
 * into the network: only https:// uses the proxy, and no request is sent until the server proves the name.
 * @throws AlthingError `egress.address_refused`
 */
export function requireAllowedName(host: string, { allowPrivate }: { readonly allowPrivate: boolean }): void {
	if (allowPrivate || !PRIVATE_NAME.test(host)) return;
	throw new AlthingError("egress.address_refused", `${host} is a private name. ${HOW_TO_ALLOW}.`, { host });
}
