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
