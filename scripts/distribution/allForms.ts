/** The forms that `npm run package` builds. Each export's name is its value for `--form`. */
export { deb } from "./deb.ts";
export { rpm } from "./rpm.ts";
export { tar } from "./tar.ts";
export { wheel } from "./wheel.ts";
