/** Asks why a dataset is processed, and on which legal grounds. */
import { LEGAL_BASES, SPECIAL_CONDITIONS } from "#src/audit/declarations/legalGrounds.ts";
import { type Statement, statementSchema } from "#src/audit/declarations/statement.ts";
import { statedText } from "#src/compliance/registers/wording.ts";
import { type Ask, until } from "../../common/prompt.ts";
import { GROUNDS, type Grounds, specialCategoriesOf } from "./flags.ts";

type Key = keyof Grounds;

const PREFACE =
	"These questions are for the record of processing. Answers are logged permanently, so do not name individuals. Press Enter to skip a question.\n";

/** A condition under Article 9(2) is needed only for special categories. */
export function missingGrounds(statement: Statement): Key[] {
	return GROUNDS.filter(
		(key) =>
			statement[key] === undefined && (key !== "specialCondition" || statement.specialCategories?.length),
	);
}

function choice(key: "legalBasis" | "specialCondition", title: string, grounds: object) {
	const values = Object.keys(grounds);
	const lines = values.map((value, at) => `  ${at + 1}. ${statedText({ [key]: value }, key)}`);
	return {
		question: `${title}\n${lines.join("\n")}\nNumber: `,
		read: (answer: string) => (/^\d+$/.test(answer) ? values[Number(answer) - 1] : answer),
	};
}

function questionOn(key: Key): { question: string; read(answer: string): unknown } {
	if (key === "purpose") return { question: "What are these records processed for? ", read: String };
	if (key === "legalBasis") return choice(key, "Which legal basis applies?", LEGAL_BASES);
	if (key === "specialCondition")
		return choice(key, "Which condition allows their processing?", SPECIAL_CONDITIONS);
	return {
		question:
			"Which special categories (GDPR Art. 9) do they hold, such as health, genetic or biometric data? Separate them by commas, or type none: ",
		read: specialCategoriesOf,
	};
}

/** Asks for the grounds that `known` lacks, and returns the answers. Nothing is assumed for a skipped question. */
export async function askGrounds(ask: Ask, known: Statement): Promise<Grounds> {
	const answers: Grounds = {};
	let preface = PREFACE;
	for (const key of GROUNDS) {
		if (!missingGrounds({ ...known, ...answers }).includes(key)) continue;
		const { question, read } = questionOn(key);
		const answered = await until(ask, preface + question, (answer) => {
			if (answer === "") return {};
			const value = read(answer);
			return value === undefined ? undefined : statementSchema.safeParse({ [key]: value }).data;
		});
		Object.assign(answers, answered);
		preface = "";
	}
	return answers;
}
