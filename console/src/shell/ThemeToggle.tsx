import { Moon, Sun } from "lucide-react";
import { Button } from "../design/Button";
import { setTheme, useTheme } from "../design/theme";

export function ThemeToggle() {
  const next = useTheme() === "dark" ? "light" : "dark";
  const label = `Switch to ${next} theme`;
  return (
    <Button variant="ghost" aria-label={label} title={label} onClick={() => setTheme(next)}>
      {next === "dark" ? <Moon /> : <Sun />}
    </Button>
  );
}
