/** Warnings about the certificate files that node.yaml names, but for that of secure WebSockets. */
import { createPrivateKey, type X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { isEndingSoon, NOTICE_DAYS } from "../../api/endingSoon.ts";
import type { Expiry } from "../../api/operations/expiries.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import type { NodeConfig } from "../../config/schema.ts";
import { readChain } from "../../outbound/certificates.ts";

interface NamedFile {
	/** Its place in node.yaml. */
	readonly setting: string;
	readonly path: string;
	/** Present for a certificate of this node. The others are authorities. */
	readonly keyPath?: string;
	readonly needsRestart?: boolean;
}

type Settings = Pick<NodeConfig, "rpc" | "alerts" | "outbound" | "mlflow" | "trainers">;

/** @param directory the data directory */
export async function endingCertificates(
	directory: string,
	config: Settings,
	nowMs: number,
): Promise<Expiry[]> {
	const found: Expiry[] = [];
	for (const file of filesIn(directory, config)) {
		const problem = await problemOf(file, nowMs);
		const then = file.needsRestart ? ` and ${RESTART_THE_NODE}` : "; no restart is needed";
		const remedy = `replace ${file.path}${file.keyPath ? " and its key" : ""}${then}`;
		if (problem !== undefined)
			found.push({ rule: "certificate.expiring", name: `certificate ${file.setting}`, remedy, ...problem });
	}
	return found;
}

function filesIn(directory: string, { rpc, alerts, outbound, mlflow, trainers }: Settings): NamedFile[] {
	const own = (setting: string, base: string, files?: { certificate: string; key: string }) =>
		files ? { setting, path: resolve(base, files.certificate), keyPath: resolve(base, files.key) } : [];
	const authority = (setting: string, file: string | undefined) =>
		file ? { setting: `${setting}.certificateAuthority`, path: resolve(directory, file) } : [];
	return [
		own("rpc.http.tls", ".", rpc.http?.tls),
		own("trainers.listen.tls", directory, trainers?.listen.tls),
		...(outbound?.certificateAuthorities ?? []).map((file, i) => ({
			setting: `outbound.certificateAuthorities[${i}]`,
			path: resolve(directory, file),
			needsRestart: true,
		})),
		...alerts.routes.flatMap((route, i) => [
			own(`alerts.routes[${i}].identity`, directory, route.kind === "syslog" ? route.identity : undefined),
			authority(`alerts.routes[${i}]`, route.certificateAuthority),
		]),
		authority("mlflow", mlflow?.certificateAuthority),
	].flat();
}

async function problemOf(
	{ path, keyPath }: NamedFile,
	nowMs: number,
): Promise<Pick<Expiry, "detail" | "endsAt"> | undefined> {
	let chain: [X509Certificate, ...X509Certificate[]];
	try {
		chain = await readChain(".", path);
	} catch (error) {
		if (error instanceof AlthingError) return { detail: error.message };
		throw error;
	}
	// Otherwise the new file would look fine, while the old certificate is served until it expires.
	if (keyPath !== undefined && !(await hasKey(chain[0], keyPath)))
		return { detail: "its key cannot be read, or belongs to another certificate" };

	// A file of authorities often keeps one that has been superseded.
	const { validFromDate, validToDate } =
		keyPath === undefined ? chain.reduce((a, b) => (b.validToDate > a.validToDate ? b : a)) : chain[0];
	const life = { startMs: validFromDate.getTime(), endMs: validToDate.getTime() };
	const endsAt = validToDate.toISOString();
	if (life.endMs <= nowMs) return { detail: `expired at ${endsAt}`, endsAt };
	return isEndingSoon(life, NOTICE_DAYS.certificate, nowMs)
		? { detail: `expires at ${endsAt}`, endsAt }
		: undefined;
}

async function hasKey(certificate: X509Certificate, keyPath: string): Promise<boolean> {
	try {
		// An empty passphrase keeps OpenSSL from prompting for one.
		return certificate.checkPrivateKey(createPrivateKey({ key: await readFile(keyPath), passphrase: "" }));
	} catch {
		return false;
	}
}
