/** The checks of `althing doctor` for the proxy and the node's own certificate. */

import type { DoctorReport } from "../api/operations/node.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";
import type { Connector } from "./connector.ts";
import type { ServerCertificate } from "./serverCertificate.ts";

type Check = DoctorReport["checks"][number];

export const CERTIFICATE_CHECK = "certificate";
const REMEDY = "replace the files in network.webSocket.tls; no restart is needed";

export function proxyChecks(connector: Connector): Check[] {
	return [...routeChecks(connector), ...exceptionChecks(connector)];
}

function exceptionChecks({ ignoredEntries }: Connector): Check[] {
	if (ignoredEntries.length === 0) return [];
	const detail = `ignored, because it is not a host name, an IP address or a range: ${ignoredEntries.join(", ")}`;
	const remedy = `if this node must reach such a host directly, write it as example.org or 10.0.0.0/8 and ${RESTART_THE_NODE}`;
	return [{ name: "proxy exceptions", state: "warning", detail, remedy }];
}

function routeChecks({ proxy, ignoredVariable }: Connector): Check[] {
	const name = "proxy";
	const route =
		proxy === undefined
			? "all connections are direct"
			: `${proxy} is set for HTTPS, secure WebSockets and peers on port 443, except for hosts in NO_PROXY`;
	if (ignoredVariable === undefined) return proxy === undefined ? [] : [{ name, state: "ok", detail: route }];
	const remedy =
		proxy === undefined
			? `to use the proxy, set HTTPS_PROXY and ${RESTART_THE_NODE}`
			: `https_proxy takes precedence, so unset one of the two and ${RESTART_THE_NODE}`;
	return [{ name, state: "warning", detail: `${ignoredVariable} is ignored: ${route}`, remedy }];
}

/** Finds a certificate that has expired, cannot be read again, or expires soon. */
export async function certificateProblem(certificate: ServerCertificate | undefined) {
	if (certificate === undefined) return undefined;
	const problem = await certificate.recheck();
	const endsAt = certificate.leaf.validToDate.toISOString();
	const found = (detail: string) => ({ name: CERTIFICATE_CHECK, detail, remedy: REMEDY, endsAt });
	if (Date.parse(endsAt) < Date.now())
		return found(
			`the certificate in use expired at ${endsAt}, so peers refuse it${problem ? `. ${problem}` : ""}`,
		);
	if (problem !== undefined)
		return found(`${problem} The previous certificate is in use until ${endsAt}, and a restart would fail`);
	return certificate.isEndingSoon ? found(`expires soon, at ${endsAt}`) : undefined;
}

export async function certificateChecks(certificate: ServerCertificate | undefined): Promise<Check[]> {
	if (certificate === undefined) return [];
	const name = CERTIFICATE_CHECK;
	const problem = await certificateProblem(certificate);
	if (problem !== undefined) {
		const { endsAt, ...check } = problem;
		return [{ ...check, state: Date.parse(endsAt) < Date.now() ? "failed" : "warning" }];
	}
	if (!certificate.isAdvertised) {
		const detail = "the node advertises no secure WebSocket address that the certificate covers";
		const remedy = `add /dns4/NAME/tcp/443/wss to network.announce, with a name in the certificate, and ${RESTART_THE_NODE}`;
		return [{ name, state: "warning", detail, remedy }];
	}
	return [{ name, state: "ok", detail: `valid until ${certificate.leaf.validToDate.toISOString()}` }];
}
