/**
 * Copies ONNX Runtime into the package. As a dependency, it would bring the binaries of every platform and
 * an install script that downloads GPU libraries.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Copy, copyFiles } from "./contents.ts";

const SOURCE = join(import.meta.dirname, "../../node_modules/onnxruntime-node");

/** The binaries by operating system. The patterns omit a duplicate library, and any GPU libraries. */
const BINARIES: Readonly<Record<string, string>> = {
	linux: "bin/napi-v6/linux/*/{onnxruntime_binding.node,libonnxruntime.so.1}",
	darwin: "bin/napi-v6/darwin/*/{onnxruntime_binding.node,libonnxruntime.1.dylib}",
};

/**
 * @param system as in `process.platform`
 * @throws Error if the system is not supported
 */
export function copyOnnxRuntime(folder: string, system: string): Copy[] {
	const binaries = BINARIES[system];
	if (binaries === undefined)
		throw new Error(`Althing is packed for linux or darwin, not for ${system}. On Windows, use WSL 2.`);
	const files = globSync(["dist/*.js", binaries], { cwd: SOURCE });
	const copies = copyFiles(files.map((file) => ({ from: join(SOURCE, file), to: join(folder, file) })));
	const { name, version, license, main, repository } = JSON.parse(
		readFileSync(join(SOURCE, "package.json"), "utf8"),
	);
	writeFileSync(
		join(folder, "package.json"),
		JSON.stringify({ name, version, license, main, repository }, undefined, "\t"),
	);
	return copies;
}
