/** Words link failures for the log, the CLI and the dashboard. It imports nothing, so that all three can use it. */
import type { LinkFailure } from "../port.ts";

const STEP_NAMES: Readonly<Record<LinkFailure["step"], string>> = {
	address: "address",
	dns: "DNS",
	tcp: "TCP",
	proxy: "proxy",
	tls: "TLS",
	websocket: "WebSocket",
	relay: "relay",
	handshake: "handshake",
	version: "version",
};

/** Returns a clause such as `the TCP step failed at /ip4/…: the connection was refused`. */
export function failureText({ step, address, reason }: LinkFailure): string {
	return `the ${STEP_NAMES[step]} step failed${address === "" ? "" : ` at ${address}`}: ${reason}`;
}

/** Returns sentences that name the peer, the failing step and what to do. */
export function failureNote(name: string, failure: LinkFailure): string {
	return `Cannot reach ${name}: ${failureText(failure)}. ${failure.advice}`;
}

/**
 * Groups peers that fail in the same way, as all do behind a relay that is down. Version mismatches are left to
 * `upgradeNotes`.
 */
export function groupFailures(
	peers: readonly { readonly name: string; readonly failure?: LinkFailure | undefined }[],
): { readonly names: string; readonly failure: LinkFailure }[] {
	const groups = new Map<string, { names: string; failure: LinkFailure }>();
	for (const { name, failure } of peers) {
		if (failure === undefined || failure.step === "version") continue;
		const earlier = groups.get(failureText(failure))?.names;
		groups.set(failureText(failure), {
			names: earlier === undefined ? name : `${earlier}, ${name}`,
			failure,
		});
	}
	return [...groups.values()];
}

/** A large federation can have thousands of broken links, and a status would be unreadable with them all. */
const SHOWN_LINKS = 10;

interface NamedLink {
	readonly via?: object | undefined;
	readonly message: string;
	readonly remedy: string;
}

/** Returns the links to show, starting with those that nobody relays, and a sentence on the rest if there are any. */
export function limitLinks<Link extends NamedLink>(links: readonly Link[]): { shown: Link[]; rest?: string } {
	const shown = links.toSorted((a, b) => Number("via" in a) - Number("via" in b)).slice(0, SHOWN_LINKS);
	const hidden = links.length - shown.length;
	if (hidden === 0) return { shown };
	const pairs = hidden === 1 ? "1 more pair has" : `${hidden} more pairs have`;
	return { shown, rest: `${pairs} no direct link, and \`althing status --json\` lists them all.` };
}

/** Returns a note with its remedy for each pair of members that has no direct link. */
export function listLinkNotes(links: readonly NamedLink[] = []): string[] {
	const { shown, rest } = limitLinks(links);
	return [...shown.map(({ message, remedy }) => `${message} ${remedy}`), ...(rest ? [rest] : [])];
}
