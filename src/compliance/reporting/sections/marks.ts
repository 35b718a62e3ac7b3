/** How a report marks what passed, failed or is missing. */
import type { ControlState } from "#src/audit/declarations/laws.ts";
import { type Block, paragraph, type Text, type Tone } from "#src/documents/blocks.ts";
import type { RestoreRecord } from "../../registers/restores.ts";

export const STATE_TONES: Readonly<Record<ControlState, Tone>> = {
	checks_passed: "passed",
	check_failed: "failed",
	attestation_missing: "gap",
	too_little_evidence: "unknown",
	not_applicable: "muted",
};

export const passed = (text: string): Text => ({ text, tone: "passed" });
export const failed = (text: string): Text => ({ text, tone: "failed" });
export const gap = (text: string): Text => ({ text, tone: "gap" });
export const muted = (text: string): Text => ({ text, tone: "muted" });

export const NOT_STATED = gap("not stated");
/** The text of an empty section or table. */
export const NONE_RECORDED = "The log records none in scope.";

/** Says at the head of a register what each restore has left out of it. */
export function restoreBlocks(restores: readonly RestoreRecord[] = []): Block[] {
	return restores.map(({ caveat }) => paragraph(gap(caveat)));
}
