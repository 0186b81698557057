"""Shows that differences.txt cannot hide a break. The step of .ci/deep runs these tests before the released ones."""

import unittest
from xml.etree import ElementTree

from differences import parse_api, parse_differences, problems, result_of
from junit_launcher import Broken

API = parse_api("io.walrus.Open\n  new(int)\n  void put(int)\n")


def accepts(kind: str, failure: str | None, listed: str = "ATest#works[1]: Error") -> bool:
    case = ElementTree.Element("testcase", classname="io.walrus.ATest", name="works(int)[1]")
    if failure is not None:
        ElementTree.SubElement(case, "error").text = f"java.lang.{failure}\n\tat io.walrus.ATest.works"
    return not problems([result_of(case)], parse_differences(f"{kind}: A reason.\n{listed and '  1.0 ' + listed}"), API)


class DifferencesTest(unittest.TestCase):
    def test_failure_needs_an_entry_with_its_name_and_text(self) -> None:
        self.assertTrue(accepts("Corrected", "AssertionError: got 1", "ATest#works[1]: got 1"))
        for listed in "", "ATest#works[1]: got 2", "ATest#works[2]: got 1", "ATest#other[1]: got 1":
            self.assertFalse(accepts("Corrected", "AssertionError: got 1", listed), listed)

    def test_entry_of_a_passing_test_is_stale(self) -> None:
        self.assertFalse(accepts("Corrected", None))

    def test_internal_entry_needs_a_link_error(self) -> None:
        self.assertTrue(accepts("Internal", "NoClassDefFoundError: io/walrus/Hidden"))
        self.assertTrue(accepts("Internal", "NoSuchMethodError: 'void io.walrus.Open.hidden(int)'"))
        self.assertFalse(accepts("Internal", "AssertionError: got 1"))

    def test_entry_of_a_class_covers_only_link_errors_of_internal_classes(self) -> None:
        self.assertTrue(accepts("Internal", "NoClassDefFoundError: io/walrus/Hidden", "ATest: Error"))
        self.assertFalse(accepts("Internal", "NoClassDefFoundError: io/walrus/Open", "ATest: Error"))
        for kind in "Internal", "Corrected":
            self.assertFalse(accepts(kind, "AssertionError: got 1", "ATest: Error"), kind)

    def test_no_entry_excuses_a_link_error_in_the_api(self) -> None:
        for failure in ("NoClassDefFoundError: io/walrus/Open", "NoSuchMethodError: 'void io.walrus.Open.put(int)'",
                        "NoSuchMethodError: 'void io.walrus.Open.<init>(int)'", "NoSuchFieldError: LIMIT"):
            self.assertFalse(accepts("Internal", failure) or accepts("Corrected", failure), failure)

    def test_entry_needs_a_reason(self) -> None:
        self.assertRaises(Broken, parse_differences, "Corrected: A reason.\n\n  1.0 ATest#works[1]: got 1")
