/** Runs a table of mistakes in a job, and the changes that their messages ask for. */
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { checkAnyJob, checkSignedJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, traitsOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { planJob } from "./jobPlan.ts";

/**
 * The keys of a job file, with the registered `schema` and the participants (`who`) beside them. A job that `isSigned`
 * comes from another node or an earlier version, and so gets no new defaults.
 */
export type Draft = Readonly<Record<string, unknown>>;

/** New values by path, such as `privacy.delta`. Undefined removes a key. */
export type Change = Readonly<Record<string, unknown>>;

export interface Case {
	readonly name: string;
	/** What turns the table's valid draft into one that is refused. */
	readonly mistake: Change;
	/** The part of the message that the remedies follow. */
	readonly says: string;
	/** One for each alternative in the message. A function takes its values from the message. */
	readonly remedies: readonly (Change | ((message: string) => Change))[];
}

export const listNames = (count: number, prefix: string) =>
	Array.from({ length: count }, (_, at) => `${prefix}${at}`);

export const repeatColumn = (count: number, prefix: string, column: object) =>
	Object.fromEntries(listNames(count, prefix).map((name) => [name, column]));

export const buildCategory = (levels: number) => ({ kind: "category", values: listNames(levels, "v") });

export function buildParticipation(participants: number, keys: Partial<Participation> = {}): Participation {
	const corruption = Math.floor((participants - 1) / 3);
	const organizations = listNames(participants, "site");
	return { participants, corruption, minimumSurvivors: participants - corruption, organizations, ...keys };
}

/** Returns the number that a pattern's first group matches in a message. */
export const readNumber = (message: string, pattern: RegExp) =>
	Number(pattern.exec(message)?.[1]?.replaceAll(",", ""));

export function applyChange(draft: Draft, change: Change): Draft {
	const copy = JSON.parse(JSON.stringify(draft));
	for (const [path, value] of Object.entries(change)) {
		const keys = path.split(".");
		const last = keys.pop()!;
		let parent = copy;
		for (const key of keys) {
			parent[key] ??= {};
			parent = parent[key];
		}
		if (value === undefined) delete parent[last];
		else parent[last] = structuredClone(value);
	}
	return copy;
}

export function resolveDraft({ schema, who: _, isSigned, ...job }: Draft) {
	const own = schema === undefined ? undefined : datasetSchemaShape.parse(schema);
	return resolveSpecification(isSigned ? checkSignedJob(job) : asProposed(checkAnyJob(job)), own);
}

/** Parses, resolves and plans a job, as a node does before it accepts one. */
export function planDraft(draft: Draft) {
	const who = (draft.who as Participation | undefined) ?? buildParticipation(4);
	const spec = resolveDraft(draft);
	traitsOf(spec).requireSafe?.(who.participants);
	return planJob(spec, who);
}

/** Returns the message with which an attempt fails, or "" if it succeeds. */
export async function findRefusal(attempt: () => unknown): Promise<string> {
	try {
		await attempt();
		return "";
	} catch (error) {
		if (error instanceof AlthingError) return error.message;
		throw error;
	}
}

/** Defines one test for each case. */
export function followRemedies(
	valid: Draft,
	cases: readonly Case[],
	attempt: (draft: Draft) => unknown = planDraft,
): void {
	for (const { name, mistake, says, remedies } of cases)
		it(name, async () => {
			const draft = applyChange(valid, mistake);
			const message = await findRefusal(() => attempt(draft));
			expect(message, message).toContain(says);

			for (const [index, remedy] of remedies.entries()) {
				const changed = applyChange(draft, typeof remedy === "function" ? remedy(message) : remedy);
				const refusal = await findRefusal(() => attempt(changed));
				expect.soft(refusal, `Remedy ${index + 1}: ${refusal}`).toBe("");
			}
		});
}
