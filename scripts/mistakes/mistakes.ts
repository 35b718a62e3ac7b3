/** Mistakes that an author could make in technique code. docs/reference/planted-mistakes.md is generated from them. */
import { BLIND } from "./lists/blind.ts";
import { FIRST } from "./lists/first.ts";
import { FURTHER } from "./lists/further.ts";
import type { Mistake } from "./outcomes.ts";

export const LISTS = { first: FIRST, blind: BLIND, further: FURTHER };
export const MISTAKES = Object.values(LISTS).flat();

/** @throws Error if the edit no longer applies */
export function withMistake(source: string, { name, file, right, wrong }: Mistake): string {
	const planted = source.replace(right, wrong);
	if (planted === source) throw new Error(`${file} has changed. Plant "${name}" anew.`);
	return planted;
}
