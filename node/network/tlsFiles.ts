/** The certificate of an HTTPS listener, which is served anew when its files are renewed. */
import { readFile } from "node:fs/promises";
import type { SecureContextOptions } from "node:tls";
import { AlthingError } from "../../crypto/error.ts";
import type { CertificateFiles } from "../outbound/serverCertificate.ts";

const RECHECK_MS = 10_000;

interface Renewal {
	/** Names the listener in the log, such as "the admin RPC". */
	readonly subject: string;
	readonly files: CertificateFiles;
	readonly served: Tls;
	readonly log: Readonly<Record<"info" | "warn", (facts: object, message: string) => void>>;
	readonly signal: AbortSignal;
}

type Tls = { readonly cert: Buffer; readonly key: Buffer; readonly minVersion: "TLSv1.3" };

/** @throws AlthingError `rpc.tls_files` */
export async function readTls(files: CertificateFiles): Promise<Tls> {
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
	{ subject, files, served, log, signal }: Renewal,
): void {
	let current = served;
	let isFailing = false;

	async function renew(): Promise<void> {
		const read = await readTls(files);
		if (!read.cert.equals(current.cert) || !read.key.equals(current.key)) {
			server.setSecureContext(read);
			current = read;
			log.info({}, `${subject} is serving a renewed certificate`);
		}
		isFailing = false;
	}

	function noteFailure(err: unknown): void {
		if (!isFailing) log.warn({ err }, `${subject}'s certificate files are unusable`);
		isFailing = true;
	}

	const timer = setInterval(() => void renew().catch(noteFailure), RECHECK_MS).unref();
	signal.addEventListener("abort", () => clearInterval(timer), { once: true });
}
