/** The part of `althing doctor` for trainers that attach from other machines. */
import { isTokenEnding } from "../api/endingSoon.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import { type Grant, hasExpired } from "../trainers/remote/grants.ts";
import type { RemoteTrainers } from "../trainers/remote/remoteTrainers.ts";

type Check = DoctorReport["checks"][number];

export function checkRemoteTrainers({
	address,
	grants,
}: Pick<RemoteTrainers, "address" | "grants">): Check[] {
	const credentials = grants.all().map((grant) => checkGrant(grant, address !== undefined));
	if (address === undefined) return credentials;
	const detail = `TLS on ${address.host}, port ${address.port}. Allow it only from the machines that train`;
	return [{ name: "listener for trainers", state: "ok", detail }, ...credentials];
}

function checkGrant(grant: Grant, isListening: boolean): Check {
	const { trainer, dataset, expiresAt } = grant;
	const name = `credentials of trainer ${trainer}`;
	const revoke = `run \`althing trainer revoke ${trainer}\``;
	if (!isListening) {
		const remedy = `set trainers.listen in node.yaml and restart the node, or ${revoke}`;
		return { name, state: "warning", detail: "the node does not listen for trainers", remedy };
	}

	const remedy = `issue new ones with \`althing trainer grant ${trainer} --dataset ${dataset} --output FILE\`, or ${revoke}`;
	if (hasExpired(grant)) return { name, state: "warning", detail: `expired at ${expiresAt}`, remedy };
	const detail = `for dataset ${dataset}, until ${expiresAt}`;
	const isEnding = isTokenEnding({ ...grant, revokedAt: null }, Date.now());
	return isEnding ? { name, state: "warning", detail, remedy } : { name, state: "ok", detail };
}
