/** The forms that `npm run package` builds. Each export's name is its value for `--form`. */
export { tar } from "./tar.ts";
