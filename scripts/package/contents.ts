/** What a build took from other files, as the input of the SBOM. All paths are absolute. */
import { cpSync } from "node:fs";
import type { RolldownOutput } from "rolldown";

export interface Copy {
	readonly from: string;
	readonly to: string;
}

export interface Contents {
	/** The files whose code is in a bundle. */
	readonly sources: readonly string[];
	/** The files that were copied unchanged. */
	readonly copies: readonly Copy[];
}

export function bundledSources({ output }: RolldownOutput): string[] {
	return output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
}

export function copyFiles(copies: Copy[]): Copy[] {
	for (const { from, to } of copies) cpSync(from, to);
	return copies;
}
