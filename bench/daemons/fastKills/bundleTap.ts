/**
 * Loaded into a daemon before its program. It appends every bundle that the node signs to `bundles.log`, beside the data
 * directory. The write precedes the signature, so a kill cannot hide a bundle that was sent.
 */
import crypto from "node:crypto";
import { appendFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";

const directory = process.argv[process.argv.indexOf("--data-dir") + 1];
const { sign } = crypto;

if (process.argv.includes("--data-dir") && directory !== undefined) {
	crypto.sign = ((...parameters: Parameters<typeof sign>) => {
		const message = Buffer.from(parameters[1] as Uint8Array);
		if (message.includes("edgeTags"))
			appendFileSync(join(directory, "..", "bundles.log"), `${message.toString("hex")}\n`);
		return sign(...parameters);
	}) as typeof sign;
	syncBuiltinESMExports();
}
