/** The files of a node that sent code must never see. */
import { resolve } from "node:path";
import type { NodeContext } from "./context.ts";

/** Returns the paths of the node's passphrase, sockets, keys, passwords and tokens. */
export function secretFilesOf({ passphraseFile, config, directory }: NodeContext): string[] {
	return [passphraseFile ?? [], secretFilesIn(config)].flat().map((path) => resolve(directory, path));
}

function secretFilesIn(settings: object): string[] {
	return Object.entries(settings).flatMap(([key, value]: [string, unknown]) => {
		if (typeof value === "string") return /^(key|socket|\w+File)$/.test(key) ? [value] : [];
		return typeof value === "object" && value !== null ? secretFilesIn(value) : [];
	});
}
