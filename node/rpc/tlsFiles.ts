/** The certificate of the admin RPC over HTTPS, which is served anew when its files are renewed. */
import { readFile } from "node:fs/promises";
import type { SecureContextOptions } from "node:tls";
import { AlthingError } from "../../crypto/error.ts";
import type { Log } from "./app.ts";

const RECHECK_MS = 10_000;

export interface TlsFiles {
	readonly certificate: string;
	readonly key: string;
}

type Tls = { readonly cert: Buffer; readonly key: Buffer; readonly minVersion: "TLSv1.3" };

/** @throws AlthingError `rpc.tls_files` */
export async function readTls(files: TlsFiles): Promise<Tls> {
	try {
		return { cert: await readFile(files.certificate), key: await readFile(files.key), minVersion: "TLSv1.3" };
	} catch (cause) {
		throw new AlthingError(
			"rpc.tls_files",
			`The TLS certificate ${files.certificate} or key ${files.key} cannot be read.`,
			{ ...files },
			{ cause },
		);
	}
}

/**
 * Reads the files again every ten seconds until the signal aborts. While they are unusable, as in the middle of a
 * renewal, the previous certificate stays.
 */
export function followRenewals(
	server: { setSecureContext(options: SecureContextOptions): void },
	{ files, served, log, signal }: { files: TlsFiles; served: Tls; log: Log; signal: AbortSignal },
): void {
	let current = served;
	let isFailing = false;

	async function renew(): Promise<void> {
		const read = await readTls(files);
		if (!read.cert.equals(current.cert) || !read.key.equals(current.key)) {
			server.setSecureContext(read);
			current = read;
			log.info({}, "the admin RPC is serving a renewed certificate");
		}
		isFailing = false;
	}

	function noteFailure(err: unknown): void {
		if (!isFailing) log.warn({ err }, "the admin RPC's certificate files are unusable");
		isFailing = true;
	}

	const timer = setInterval(() => void renew().catch(noteFailure), RECHECK_MS).unref();
	signal.addEventListener("abort", () => clearInterval(timer), { once: true });
}
