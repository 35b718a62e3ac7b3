/** Words what to change, or to ask the network team for, when an outbound connection fails. */
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { authorityOf, type OutboundError } from "../../outbound/failure.ts";
import type { LinkFailure } from "../port.ts";
import { classifyError, UNTRUSTED } from "./obstacles.ts";

/** A failure without its address. */
export type Finding = Omit<LinkFailure, "address">;

const LOOPBACK = /^(?:127\.|::1$|localhost$)/;
const APPLY_PROXY = "Restart the node after changing its proxy settings.";
const ADD_AUTHORITY = `Add the file to outbound.certificateAuthorities, and ${RESTART_THE_NODE}.`;

/** Returns the step, the reason and the advice for a connection that never opened. */
export function outboundFinding(error: OutboundError): Finding {
	const step = error.step === "handshake" ? "websocket" : error.step;
	const target = authorityOf(error.host, error.port);
	const obstacle = classifyError(error);
	const reason = `${error.reason}${describeCertificate(obstacle)}`;
	return { step, obstacle, reason, advice: ADVICE[step](error, target) };
}

/** The issuer shows whether a proxy inspects TLS, and the dates whether this machine's clock is wrong. */
function describeCertificate({ code, issuer, validFrom, validTo }: Finding["obstacle"]): string {
	if (issuer === undefined) return "";
	if (code === "certificate_untrusted") return `; its issuer is "${issuer}"`;
	const isForDates = code === "certificate_expired" || code === "certificate_not_yet_valid";
	return isForDates && validTo !== undefined ? `; it is valid from ${validFrom} to ${validTo}` : "";
}

const ADVICE = {
	dns: ({ host }: OutboundError) =>
		`Check the name, and ask your network team to let this machine resolve ${host}. If only a web proxy resolves outside names, set HTTPS_PROXY and use a wss address. ${APPLY_PROXY}`,
	tcp: tcpAdvice,
	proxy: proxyAdvice,
	tls: tlsAdvice,
	websocket: webSocketAdvice,
};

function tcpAdvice({ host, systemCode }: OutboundError, target: string): string {
	if (LOOPBACK.test(host))
		return `${target} is on this machine. If the other node or the relay runs here, start it. Otherwise, ask its operator to announce a reachable address, with network.announce or the relay's --announce.`;
	// A firewall can refuse as well as drop, so both cases mention the proxy.
	const proxy = `This connection used no proxy. If only a web proxy is allowed, use a wss address or relay, set HTTPS_PROXY, and keep ${host} out of NO_PROXY. ${APPLY_PROXY}`;
	if (systemCode === "ECONNREFUSED")
		return `Ask the other operator whether the node is running and accepts TCP at ${target}. If it is, ask your network team to allow outbound TCP to ${target}. ${proxy}`;
	return `Ask your network team to allow outbound TCP to ${target}, and the other operator to allow it inbound. ${proxy}`;
}

/** Advises on a proxy that gave no HTTP answer. */
function proxyAccessAdvice({ proxy, systemCode = "" }: OutboundError, target: string): string {
	if (/^ENOTFOUND$|^EAI_/.test(systemCode))
		return `Check the name in HTTPS_PROXY, and ask your network team to let this machine resolve the proxy ${proxy}. ${APPLY_PROXY}`;
	if (UNTRUSTED.test(systemCode))
		return `Ask your network team for the certificate of the authority behind the proxy ${proxy}. ${ADD_AUTHORITY}`;
	if (/^ERR_SSL_|^HPE_/.test(systemCode))
		return `Check the scheme and port in HTTPS_PROXY. Ask your network team whether ${proxy} is a web proxy, and whether its own URL starts with http:// or https://. ${APPLY_PROXY}`;
	if (/CERT/.test(systemCode))
		return `Check the name in HTTPS_PROXY and this machine's clock. If they are right, ask your network team for a valid certificate at the proxy ${proxy}. ${APPLY_PROXY}`;
	return `Check HTTPS_PROXY. Ask your network team whether this machine may open TCP connections to the proxy ${proxy}, and whether that proxy answers CONNECT to ${target}. ${APPLY_PROXY}`;
}

function proxyAdvice(error: OutboundError, target: string): string {
	const { proxy, status } = error;
	if (status === undefined) return proxyAccessAdvice(error, target);
	// The URL is shown without a scheme, because http:// would expose the login of an https:// proxy.
	if (status === 407 || status === 401)
		return `Ask your network team for a Basic login at the proxy ${proxy}, or for an exemption from its login (NTLM and Kerberos are not supported). Add the login to the proxy's URL, percent-encoded, as in USER:PASSWORD@${proxy}, and ${RESTART_THE_NODE}.`;
	if (status >= 500)
		return `Ask the other operator whether ${target} is up, and ask your network team whether the proxy ${proxy} can resolve and reach it.`;
	return `Ask your network team to allow CONNECT to ${target} at the proxy ${proxy}.`;
}

function tlsAdvice({ host, systemCode = "" }: OutboundError, target: string): string {
	if (/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)$/.test(systemCode))
		return `Check this machine's clock. If it is right, ask the operator of ${target} to renew the certificate.`;
	if (systemCode.endsWith("ALTNAME_INVALID"))
		return `Ask the operator of ${target} for a certificate that names ${host}, or for an address with the name in the certificate.`;
	if (UNTRUSTED.test(systemCode))
		return `Ask the operator of ${target} for its authority's certificate, or your network team if the issuer is a proxy or firewall that inspects TLS. ${ADD_AUTHORITY}`;
	return `Ask the operator of ${target} whether it serves TLS 1.2 or later with a valid certificate. Also ask your network team to let TLS to ${target} pass uninspected.`;
}

function webSocketAdvice({ status = 0 }: OutboundError, target: string): string {
	const allow = `allow WebSocket upgrades to ${target}, or to exempt it from TLS inspection`;
	if (status >= 500)
		return `Ask the operator of ${target} whether the node behind its web server is running. If it is, ask your network team to ${allow}.`;
	return `A proxy that inspects TLS may block WebSockets. Ask your network team to ${allow}. A web server in front of the other node must forward them too.`;
}
