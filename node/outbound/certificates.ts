/** Parses PEM files with certificates. */
import { X509Certificate } from "node:crypto";
import { resolve } from "node:path";
import { badFile, readCertificates } from "./secrets.ts";

/**
 * Reads every certificate in a file. TLS libraries ignore those that they cannot parse, which would hide the mistake.
 * @throws AlthingError `egress.bad_file`
 */
export async function readChain(
	directory: string,
	file: string,
): Promise<[X509Certificate, ...X509Certificate[]]> {
	const path = resolve(directory, file);
	const blocks = (await readCertificates(directory, file)).split(/(?=-----BEGIN )/);
	const [first, ...rest] = blocks
		.filter((block) => /^-----BEGIN (?:TRUSTED )?CERTIFICATE-----/.test(block))
		.map((block, index) => {
			try {
				return new X509Certificate(block);
			} catch {
				throw badFile(path, `has a damaged certificate (number ${index + 1})`);
			}
		});
	if (first === undefined) throw badFile(path, "contains no PEM certificate");
	return [first, ...rest];
}
