/** Colors for a terminal. */
import { type InspectColor, styleText } from "node:util";

export type Colors = ReturnType<typeof createColors>;

/** Returns functions that leave a text as it is, unless it goes to a terminal that may show colors. */
export function createColors(isTerminal = false) {
	const isOn = isTerminal && process.env.NO_COLOR === undefined && process.env.TERM !== "dumb";
	const paint = (style: InspectColor) => (text: string) =>
		isOn ? styleText(style, text, { validateStream: false }) : text;
	return {
		bold: paint("bold"),
		dim: paint("dim"),
		green: paint("green"),
		red: paint("red"),
		yellow: paint("yellow"),
	};
}
