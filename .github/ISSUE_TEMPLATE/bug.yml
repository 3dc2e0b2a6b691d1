name: Bug report
description: A wrong verdict, a crash, or a mistake in the book
body:
  - type: markdown
    attributes:
      value: >-
        Issues are public. Don't post your solution to a graded lab, a course's secret or students' data.
        Report a sandbox escape privately, on the Security tab.
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `autograder --version`. For the book, give the page's address.
    validations:
      required: true
  - type: input
    id: platform
    attributes:
      label: Platform
      description: Your operating system, and your version of Python or your browser.
    validations:
      required: true
  - type: textarea
    id: repeat
    attributes:
      label: Repeat command
      description: The command after `repeat` in the failure report, with its seed. If there is none, give your own command or steps.
      render: shell
    validations:
      required: true
  - type: textarea
    id: behavior
    attributes:
      label: Observed and expected behavior
      description: Paste the report. If you think that a verdict is wrong, name the handout's rule.
    validations:
      required: true
