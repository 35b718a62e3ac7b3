/** Exports a charter version together with the federation's signature. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fromHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { charterFileName } from "../../threshold/requests/released/statements.ts";
import { signatureFiles } from "../../threshold/signatureFiles.ts";
import { makeOutputFolder, writeInPlace } from "../common/outputFiles.ts";

/** @throws AlthingError `federation.file_exists` unless `replace` is set, and the node's errors */
export async function exportCharter(
	client: RpcClient,
	request: { version: number | undefined; directory: string; replace: boolean },
): Promise<{ paths: string[]; signed: boolean }> {
	const { version, charter, signature } = await client.call("federation.charter", {
		version: request.version,
	});
	const files = [
		// Under sudo, the node's answer must not be able to name a file in another folder.
		{ name: charterFileName(Number(version)), bytes: fromHex(charter) },
		...(signature === undefined ? [] : signatureFiles(signature)),
	].map(({ name, bytes }) => ({ path: join(request.directory, name), bytes }));
	for (const { path } of files) {
		if (request.replace || !existsSync(path)) continue;
		const message = `${path} exists. Choose another --output, or pass --force.`;
		throw new AlthingError("federation.file_exists", message, { path });
	}
	await makeOutputFolder(request.directory);
	for (const { path, bytes } of files) await writeInPlace(path, bytes);
	return { paths: files.map(({ path }) => path), signed: signature !== undefined };
}
