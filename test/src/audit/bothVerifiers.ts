/** Hands the same files to the verifier in TypeScript and to that in Python, which must agree on each. */
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Trust } from "#src/audit/bundle/trust.ts";
import { verifyExport } from "#src/audit/bundle/verify.ts";
import { parsePolicy } from "#src/audit/notes/policy.ts";

export const hasPython =
	spawnSync("python3", ["-c", "import sys; sys.exit(sys.version_info < (3, 11))"]).status === 0;

export type Case = Omit<Trust, "policy"> & Record<"file" | "policy", string | Buffer>;

/** For each case the flaw's code, or `FROM-TO of SIZE ROOT`. Where there is no Python, of the one verifier. */
export async function verdicts(cases: readonly Case[]): Promise<string[]> {
	const found = await Array.fromAsync(cases, verdict);
	if (!hasPython) return found;
	const base64 = (content: string | Buffer) => Buffer.from(content).toString("base64");
	const input = JSON.stringify(
		cases.map((one) => ({ ...one, file: base64(one.file), policy: base64(one.policy) })),
	);
	// Isolated and without site packages: the standard library has to do.
	const output = execFileSync("python3", ["-ISB", join(import.meta.dirname, "verdicts.py")], { input });
	expect(JSON.parse(output.toString())).toEqual(found);
	return found;
}

async function verdict({ file, policy, ...trust }: Case): Promise<string> {
	const bytes = Buffer.from(file);
	const pieces = Array.from({ length: Math.ceil(bytes.length / 999) }, (_, i) =>
		bytes.subarray(999 * i, 999 * (i + 1)),
	);
	try {
		const { from, to, size, root } = await verifyExport(pieces, {
			...trust,
			policy: parsePolicy(Buffer.from(policy)),
		});
		return `${from}-${to} of ${size} ${root}`;
	} catch (error) {
		if (error instanceof AlthingError) return error.code;
		throw error;
	}
}
