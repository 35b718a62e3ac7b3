/** Reduces the error of an outbound connection to a code with facts. A code states only what was observed. */
import type { Obstacle } from "../../api/operations/reach.ts";
import type { OutboundError } from "../../outbound/failure.ts";

type Code = Obstacle["code"];

export const UNTRUSTED = /SELF_SIGNED|^UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)/;

export function classifyError(error: OutboundError): Obstacle {
	const { step, host, port, proxy, status, certificate } = error;
	return {
		code: CLASSIFIERS[step](error),
		host,
		port,
		...(proxy !== undefined && { proxy }),
		...(status !== undefined && { status }),
		...certificate,
	};
}

const CLASSIFIERS: Readonly<Record<OutboundError["step"], (error: OutboundError) => Code>> = {
	dns: classifyDns,
	tcp: classifyTcp,
	proxy: classifyProxy,
	tls: classifyTls,
	handshake: () => "websocket",
};

function classifyDns({ systemCode, isTimeout }: OutboundError): Code {
	if (systemCode === "ENOTFOUND") return "dns_unknown";
	// Without a code, the name was not valid and no server was asked.
	return isTimeout || systemCode !== undefined ? "dns_unanswered" : "no_address";
}

function classifyTcp({ systemCode, isTimeout }: OutboundError): Code {
	if (systemCode === "ECONNREFUSED") return "port_refused";
	return isTimeout || systemCode === "ETIMEDOUT" ? "port_dropped" : "port_unreachable";
}

function classifyProxy({ status, stepAtProxy }: OutboundError): Code {
	if (status === 401 || status === 407) return "proxy_login";
	if (status !== undefined) return status >= 500 ? "proxy_upstream" : "proxy_refused";
	if (stepAtProxy === "dns") return "proxy_dns";
	return stepAtProxy === "tcp" ? "proxy_unreachable" : "proxy_failed";
}

function classifyTls({ systemCode = "" }: OutboundError): Code {
	if (systemCode === "CERT_HAS_EXPIRED") return "certificate_expired";
	if (systemCode === "CERT_NOT_YET_VALID") return "certificate_not_yet_valid";
	if (systemCode.endsWith("ALTNAME_INVALID")) return "certificate_name";
	return UNTRUSTED.test(systemCode) ? "certificate_untrusted" : "tls";
}
