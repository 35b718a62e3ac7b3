/** The event of a model with two classes is its second class. Every output, metric and threshold refers to it. */
import { categoryIndex } from "../features/categories.ts";
import { WORDS } from "../features/yesNoWords.ts";
import type { DatasetSchema } from "../schema.ts";
import { invalidDerivation } from "./compile.ts";

type Label = DatasetSchema["label"];

/** The class of the records whose own class is too rare to be named. */
export const UNNAMED_CLASS = "(other)";

const EVENT =
	/^(?:1(?:\.0)?|y|yes|t|true|event|dead|death|died|deceased|pos|positive|present|case|ill|sick|malignant|abnormal)$/i;
const NO_EVENT =
	/^(?:0(?:\.0)?|-1|n|no|f|false|none|censored|alive|survived|neg|negative|absent|control|healthy|well|benign|normal)$/i;
const NEGATION = /^(?:no[nt]?)[ _-]?$/i;

/** Returns the event among two classes, if their names leave no doubt. */
export function recognizeEvent(classes: readonly string[]): string | undefined {
	const isEventBeside = (one: string, other: string) => {
		if (one === UNNAMED_CLASS) return NO_EVENT.test(other);
		if (WORDS.some(([yes, no]) => yes === one.toLowerCase() && no === other.toLowerCase())) return true;
		if (other.toLowerCase().endsWith(one.toLowerCase()) && NEGATION.test(other.slice(0, -one.length)))
			return true;
		return EVENT.test(one) && (NO_EVENT.test(other) || other === UNNAMED_CLASS);
	};
	return classes.find((one, at) => isEventBeside(one, classes[1 - at]!));
}

/**
 * Returns a label of two classes, of which `event` is the second. Several other classes are joined.
 * @throws AlthingError `data.bad_derivation`
 */
export function withEvent(label: Label, event: string | undefined): Label {
	if (event === undefined) return label;
	if (label.kind !== "class")
		throw invalidDerivation("event", "without data.time, it names a class, so the label must have classes.");
	const second = label.classes[categoryIndex(label.classes)(event)];
	if (second === undefined)
		throw invalidDerivation(
			"event",
			`${JSON.stringify(event)} is not a class of ${label.column}, which has ${label.classes.slice(0, 20).join(", ")}.`,
		);
	const others = label.classes.filter((one) => one !== second);
	const first = others.length === 1 ? others[0]! : `not ${second}`;
	const otherwise = label.otherwise && { otherwise: label.otherwise === second ? second : first };
	return { ...label, classes: [first, second], ...otherwise };
}
