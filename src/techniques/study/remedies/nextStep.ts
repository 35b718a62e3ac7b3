/** Writes the step that ends a refusal. Its text is for a job file or a shell, and R and Python write their own from its fields. */
import { listText } from "#src/jobs/results/methods.ts";
import { quoteForShell } from "#src/shell.ts";
import type { Cause, JobKeys, NextStep } from "../contract/finding.ts";
import type { Effect } from "./effects.ts";
import { compareFormulas } from "./repairFormula.ts";

/** Each change is a phrase that follows "To continue", such as "without `ridge`", or its effect on the results. */
export type Changes = readonly (string | Effect)[];

const MAX_VALUE_CHARACTERS = 60;
/** A terminal obeys these, and JSON.stringify leaves most of them as they are. */
const HIDDEN = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/** The commands that show what a person needs if no change to the request helps. */
const COMMANDS = {
	"data.schema": {
		command: "data show",
		parameter: "name",
		purpose: "To see the dataset's columns, with their bounds and levels",
	},
	"data.offers": {
		command: "data ls --federation",
		parameter: undefined,
		purpose: "To see the datasets of all members",
	},
	"budget.show": {
		command: "budget show",
		parameter: "dataset",
		purpose: "To see what remains of the privacy budget",
	},
	"federation.show": {
		command: "federation show",
		parameter: undefined,
		purpose: "To see the federation's rules",
	},
	"job.status": {
		command: "job status",
		parameter: "job",
		purpose: "To see the study's state, and whom it waits for",
	},
} as const;

/** @param subject the dataset's name, or the job's ID */
export function suggestCommand(method: keyof typeof COMMANDS, subject: string): NextStep {
	const { command, parameter, purpose } = COMMANDS[method];
	const words = ["althing", command, ...(parameter ? [quoteForShell(subject)] : [])];
	const text = `${purpose}, run \`${words.join(" ")}\`.`;
	return { purpose, text, method, params: parameter ? { [parameter]: subject } : {} };
}

/**
 * @param job the study to submit instead
 * @param analysis given if nothing else has changed, so that it is enough to paste this analysis
 */
export function suggestStudy(job: JobKeys, changes: Changes, analysis?: JobKeys): NextStep {
	// The list is never shortened, because its last item may be the one that gives up privacy or changes the cohort.
	const phrases = new Set(changes.filter((one) => typeof one === "string"));
	const effects = new Set(changes.flatMap((one) => (typeof one === "string" ? [] : one.effect)));
	const caution =
		effects.size > 0 ? `This suggestion changes the analysis: ${[...effects].join("; ")}. ` : "";
	const purpose = escapeHidden(`${caution}To continue ${listText([...phrases])}`.trim());
	const text =
		analysis === undefined
			? `${purpose}, submit this job file instead: ${writeYaml(job)}`
			: `${purpose}, run this analysis instead: ${writeYaml(analysis)}`;
	return { purpose, text, job };
}

export function withNextStep(refused: Cause, nextStep: NextStep): Cause {
	const { reason = "" } = refused;
	const explanation = reason.endsWith(".") ? reason : `${reason}.`;
	return { ...refused, explanation, reason: `${explanation} ${nextStep.text}`, nextStep };
}

/** Says how two analyses differ. */
export function describeChanges(before: JobKeys, after: JobKeys): Changes {
	const keys = [...new Set([...Object.keys(after), ...Object.keys(before)])];
	return keys.flatMap((key) => {
		const [old, value] = [before[key], after[key]];
		const text = JSON.stringify(value);
		if (text === JSON.stringify(old)) return [];
		if (value === undefined) return `without \`${key}\``;
		if (key === "formula" && typeof old === "string") return describeFormula(old, String(value));
		return text.length > MAX_VALUE_CHARACTERS ? `with a changed \`${key}\`` : `with \`${key}: ${text}\``;
	});
}

function describeFormula(before: string, after: string): string {
	const { removed = [], added = [] } = compareFormulas(before, after) ?? {};
	const [old, fresh] = [removed.join(" + "), added.join(" + ")];
	if (old === "") return fresh === "" ? "with the corrected formula" : `with ${fresh}`;
	return fresh === "" ? `without ${old}` : `with ${fresh} in place of ${old}`;
}

/** Writes one line. The keys must be those of a valid job, because they get no quotes. */
function writeYaml(keys: JobKeys): string {
	const entries = Object.entries(keys).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
	return escapeHidden(`{ ${entries.join(", ")} }`);
}

function escapeHidden(text: string): string {
	return text.replace(HIDDEN, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Applies a change, in which undefined removes a key. */
export function changeKeys(keys: JobKeys, change: JobKeys): JobKeys {
	return Object.fromEntries(
		Object.entries({ ...keys, ...change }).filter(([, value]) => value !== undefined),
	);
}
