/** Mistakes that an author could make in technique code. docs/reference/planted-mistakes.md is generated from them. */
import { BLIND } from "./lists/blind.ts";
import { FIRST } from "./lists/first.ts";
import { FURTHER } from "./lists/further.ts";

export const LISTS = { first: FIRST, blind: BLIND, further: FURTHER };
export const MISTAKES = Object.values(LISTS).flat();
