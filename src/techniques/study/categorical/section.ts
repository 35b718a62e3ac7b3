/** The text that the sections of all models of an outcome with several levels share. */
import type { Context } from "../contract/presentation.ts";
import { levelLabel } from "../presentation/context.ts";
import type { CategoricalFit } from "./result.ts";

export function labelLevels({ outcome, levels }: CategoricalFit, context: Context): string[] {
	return levels.map((level) => levelLabel(outcome, level, context));
}
