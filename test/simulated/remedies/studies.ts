/** Builds cases in which `althing job check` refuses a study's analysis, and accepts it after a change. */
import { parse } from "yaml";
import type { Message } from "../../daemon/remedies/message.ts";
import type { Case, Step } from "../../daemon/remedies/remedy.ts";

type Keys = Readonly<Record<string, unknown>>;
/** The change is merged into the analysis. Its key `job` is merged into the study, and `after` is an analysis that precedes it. */
export type Row = readonly [name: string, analysis: Keys, findChange: (message: Message) => Keys];

const CHECK = "althing job check study.yaml";
export const PRIVATE = { job: { privacy: { mechanism: "distributed_gaussian", epsilon: 2 } } };

export const glm = (formula: string, keys: Keys = {}) => ({ kind: "glm", formula, ...keys });
export const cox = (terms: string, keys: Keys = {}) => ({
	kind: "cox",
	formula: `Surv(days, died) ~ ${terms}`,
	...keys,
});
export const curves = (keys: Keys) => ({ kind: "kaplan_meier", time: "days", event: "died", ...keys });
export const tableOne = (keys: Keys) => ({ kind: "table_one", columns: ["age", "ward"], ...keys });

export const removeKey = (key: string) => (message: Message) => ({ [message.find(key)]: undefined });
export const setKey = (key: string, value: unknown) => (message: Message) => ({ [message.find(key)]: value });
/** Copies a key with its value, such as `link: log`. */
export const copyKey = (key: string) => (message: Message) =>
	parse(message.match(new RegExp(`(?<=\`)${key}: [^\`]+`)));
/** Puts the message's example in place of TERM in the formula. */
export const copyTerm = (formula: string, example: RegExp) => (message: Message) => ({
	formula: formula.replace("TERM", message.match(example)),
});
export const rewrite = (formula: string) => () => ({ formula });

function writeStudy({ job, after = [], ...analysis }: Keys): Step {
	const study = {
		name: "study",
		technique: "study",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
		analyses: [after, analysis].flat(),
		...(job as Keys | undefined),
	};
	return (shell) => shell.write("study.yaml", JSON.stringify(study));
}

export function buildCase([name, analysis, findChange]: Row): Case {
	return {
		name,
		before: [writeStudy(analysis)],
		mistake: CHECK,
		code: "job.invalid",
		remedy: (message) => [writeStudy({ ...analysis, ...findChange(message) }), CHECK],
	};
}
