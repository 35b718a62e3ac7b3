import { expect } from "vitest";
import type { AlthingError } from "#crypto/error.ts";
import type { Fit } from "#src/techniques/study/contract/answer.ts";
import { glmKind } from "#src/techniques/study/glm/kind.ts";
import type { GlmSpec } from "#src/techniques/study/regression/keys.ts";
import { type FilledColumn, runExact, type Split, splitStudy } from "../harness.ts";

export interface Reference {
	readonly estimates: readonly number[];
	readonly errors: readonly number[];
}

export function fitted(
	spec: Omit<GlmSpec, "kind">,
	columns: readonly FilledColumn[],
	split?: Split,
	sums: string[] = [],
) {
	const { setting, tables } = splitStudy(columns, split);
	const onSum = (name: string) => sums.push(name);
	return runExact(glmKind.exact({ kind: "glm", ...spec }, setting), tables, { onSum });
}

export function refusalOf(action: () => unknown): AlthingError | undefined {
	try {
		action();
		return undefined;
	} catch (error) {
		return error as AlthingError;
	}
}

/** To 1e-5 standard errors. */
export function expectAgreement({ coefficients }: Fit, { estimates, errors }: Reference): void {
	expect(coefficients).toHaveLength(estimates.length);
	for (const [j, { term, estimate, standardError }] of coefficients.entries()) {
		expect(Math.abs(estimate! - estimates[j]!) / errors[j]!, term).toBeLessThan(1e-5);
		expect(Math.abs(standardError! / errors[j]! - 1), term).toBeLessThan(1e-5);
	}
}

export const codesOf = ({ warnings }: Fit) => warnings.map(({ code }) => code);
