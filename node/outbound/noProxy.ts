/** `NO_PROXY`, the list of hosts that are dialed directly. It has no standard, so this reads the common forms. */
import { BlockList, isIP } from "node:net";

type Matcher = (host: string, port: number) => boolean;

export interface NoProxy {
	readonly lists: Matcher;
	/** The positions, from 1, of the entries that were not understood. Their text may be a misplaced proxy login. */
	readonly unknownEntries: readonly number[];
}

/**
 * Parses entries that are separated by commas, semicolons or spaces: `*`, a name (which includes its subdomains), an
 * IP address, a range (`10.0.0.0/8` or `10.*`), or `<local>` for names without a dot. A name or address may end in
 * `:PORT`. Names are never resolved, so a range matches only hosts that are written as addresses.
 * Other programs share the variable and know other forms, so an unknown entry is no error. It matches no host.
 */
export function parseNoProxy(text: string): NoProxy {
	const matchers = text
		.toLowerCase()
		.split(/[\s,;]+/)
		.filter((entry) => entry !== "")
		.map(entryMatcher);
	return {
		lists: (host, port) => matchers.some((matches) => matches?.(host.toLowerCase().replace(/\.$/, ""), port)),
		unknownEntries: matchers.flatMap((matcher, index) => (matcher === undefined ? [index + 1] : [])),
	};
}

function entryMatcher(entry: string): Matcher | undefined {
	if (entry === "*") return () => true;
	if (entry === "<local>") return (host) => !/[.:]/.test(host);
	const [, pattern = entry, onlyPort] =
		/^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
	const matches = rangeMatcher(withFullAddress(pattern)) ?? nameMatcher(pattern);
	return matches && ((host, port) => matches(host) && (onlyPort === undefined || Number(onlyPort) === port));
}

/** Rewrites `10.1.*`, `10.1.` and `10.1/16`, which macOS writes, as `10.1.0.0/16`. */
function withFullAddress(pattern: string): string {
	const [, start, bits] = /^(\d+(?:\.\d+){0,2})(?:(?:\.\*)+|\.|\/(\d+))$/.exec(pattern) ?? [];
	if (start === undefined) return pattern;
	const octets = start.split(".");
	return `${[...octets, 0, 0, 0].slice(0, 4).join(".")}/${bits ?? 8 * octets.length}`;
}

function rangeMatcher(pattern: string): ((host: string) => boolean) | undefined {
	const [, address = "", prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(pattern) ?? [];
	const allBits = isIP(address) === 6 ? 128 : 32;
	const bits = Number(prefix ?? allBits);
	if (isIP(address) === 0 || bits > allBits) return undefined;
	const familyOf = (text: string) => (isIP(text) === 6 ? "ipv6" : "ipv4");
	const range = new BlockList();
	range.addSubnet(address, bits, familyOf(address));
	return (host) => isIP(host) !== 0 && range.check(host, familyOf(host));
}

function nameMatcher(pattern: string): ((host: string) => boolean) | undefined {
	const name = /^(?:\*?\.)?([\w-]+(?:\.[\w-]+)*)\.?$/.exec(pattern)?.[1];
	if (name === undefined) return undefined;
	return (host) => isIP(host) === 0 && (host === name || host.endsWith(`.${name}`));
}
